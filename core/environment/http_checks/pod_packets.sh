# Sends packets from pods.
# Input: a line "TRIES QUESTION", the DNS question as printf's escapes; then lines "CONTAINER KIND ADDRESS".
# CONTAINER is the id of the sender, or "-" for the machine itself. KIND is "dns", or "small" or "full" for an ICMP echo.
# Output: each of these lines with "ok", "failed", or "gone" if its container does not run.
# Only the pod's network is entered, so its image needs no tools.

# Sets `network` to that of a container, and `mtu` to that of its way to an address.
choose_sender() {
    sender=$1 process=/proc/$$/cgroup
    [ "$1" = - ] || process=$(grep -ls -- "$1" /proc/[0-9]*/cgroup)
    network=${process%%/cgroup*}/ns/net
    route=$(nsenter --net="$network" ip -o route get "$2") && route=${route#* dev } &&
        link=$(nsenter --net="$network" ip -o link show dev "${route%% *}") && link=${link#* mtu } && mtu=${link%% *} ||
        mtu=0
}

# Sends standard input as one packet, and prints the first BYTES of the answer without waiting for socat to end.
exchange() { { nsenter --net="$network" socat -b 65536 -t 1 - "$1" <&3 & } 3<&0 | head -c "$2"; }

# dd pads the header with zeros, which leave its checksum as it is. As with TCP, "don't fragment" is set, and a path
# that reports its MTU gets smaller packets at the next try (ip(7), IP_PMTUDISC_WANT).
echo_of() {
    [ "$2" -gt 0 ] || return
    bytes=$(printf '\010\000\367\377\000\000\000\000' | dd bs="$2" conv=sync | exchange "IP4-SENDTO:$1:1" "$2" | wc -c)
    [ "$bytes" -eq "$2" ]
}

small() { echo_of "$1" 64; }

full() { echo_of "$1" $((mtu - 20)); }

# The eighth byte of the answer counts its records.
dns() {
    # shellcheck disable=SC2059
    records=$(printf "$question" | exchange "UDP4:$1:53" 8 | od -An -tu1 -j7 -N1)
    [ "${records:-0}" -gt 0 ]
}

report() {
    outcome=failed
    while [ $((tries -= 1)) -ge 0 ] && [ $outcome = failed ]; do
        "$2" "$3" && outcome=ok
    done
    [ $outcome = ok ] || [ -e "$network" ] || outcome=gone
    echo "$* $outcome"
}

read -r tries question
while read -r container kind address; do
    [ "$container" = "${sender:-}" ] || choose_sender "$container" "$address" </dev/null 2>/dev/null
    report "$container" "$kind" "$address" </dev/null 2>/dev/null &
done
wait
