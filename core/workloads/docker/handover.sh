# Hands a container's published TCP ports over to another container, and back.
#
# Docker publishes a port by a rule in the chain DOCKER of the table nat, below its rules that return
# (`Forward` in moby's libnetwork/iptables/iptables.go). Copies with the other address come before those. They belong to
# a unit that ends with the other container's process, so they never lead to nothing, whatever becomes of the caller.
# Connections that exist stay where they are, and get a second to finish.

hand_over() {
    unit=$1 from=$2 to=$3 process=$4
    iptables=$(command -v iptables) && rules=$(iptables -w -t nat -S DOCKER) || return
    place=$(($(echo "$rules" | grep -c -e '-j RETURN') + 1))
    set --
    while read -r rule; do
        case $rule in *"-p tcp "*"--to-destination $from:"*)
            rule=${rule#-A DOCKER }
            rule="${rule% *} $to:${rule##*:}"
            set -- "$@" -p "ExecStartPre=$iptables -w -t nat -I DOCKER $place $rule"
            set -- "$@" -p "ExecStopPost=-$iptables -w -t nat -D DOCKER $rule"
        esac
    done <<RULES
$rules
RULES
    [ $# -gt 0 ] || { echo "Docker has no iptables rule for them" >&2; return 1; }
    systemd-run --quiet --collect --unit "$unit" "$@" tail --pid "$process" -s 0.05 -f /dev/null && sleep 1
}

hand_back() {
    if systemctl is-active --quiet "$1"; then systemctl stop "$1" && sleep 1; fi
}
