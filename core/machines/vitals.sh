# Says how this machine's daemons and disks are doing; touches nothing. Standard input holds requests, one a line:
#   unit U · disk P (the file system of P) · age P (the seconds since P was written)
# Answers are lines of words, of which a path is the last, and at the end systemd's own words.
LC_ALL=C
export LC_ALL
units=''
while read -r kind value; do
    case $kind in
        unit) units="$units $value" ;;
        disk) set -- "$@" "$value" ;;
        age) written=$(stat -c %Y "$value" 2>/dev/null) && echo "age $(($(date +%s) - written)) $value" ;;
    esac
done
stat -f -c 'disk %i %S %b %a %c %d %n' "$@" 2>/dev/null
# The processes that a signal has stopped, each with its parent (proc_pid_stat(5)); systemd still calls them active.
cat /proc/[0-9]*/stat 2>/dev/null | sed -n 's/^\([0-9]*\) (.*) T \([0-9]*\) .*/suspended \1 \2/p'
echo units
set -f
systemctl show -p Id,LoadState,ActiveState,SubState,Result,MainPID $units
