# Sends packets from pods.
# Input: a line "TRIES QUESTION", the DNS question as printf's escapes; then lines "CONTAINER KIND ADDRESS".
# CONTAINER is the id of the sender, or "-" for the machine itself. KIND is "dns", or "small" or "full" for an ICMP echo.
# Output: each of these lines with "ok", "failed", or "gone" if its container does not run.
# Only the pod's network is entered, so its image needs no tools.

inside() { nsenter --net="/proc/$pid/ns/net" "$@"; }

mtu() {
    device=$(inside ip -o route get "$1" | sed -n 's/.* dev \([^ ]*\).*/\1/p')
    inside ip -o link show dev "$device" | sed -n 's/.* mtu \([0-9]*\).*/\1/p'
}

# Sends standard input as one packet, and prints the first BYTES of the answer without waiting for socat to end.
exchange() { { inside socat -b 65536 -t 1 - "$1" <&3 & } 3<&0 | head -c "$2"; }

# dd pads the header with zeros, which leave its checksum as it is. As with TCP, "don't fragment" is set, and a path
# that reports its MTU gets smaller packets at the next try (ip(7), IP_PMTUDISC_WANT).
echo_of() {
    [ "$2" -gt 0 ] || return
    bytes=$(printf '\010\000\367\377\000\000\000\000' | dd bs="$2" conv=sync | exchange "IP4-SENDTO:$1:1" "$2" | wc -c)
    [ "$bytes" -eq "$2" ]
}

small() { echo_of "$1" 64; }

full() { size=$(mtu "$1") && echo_of "$1" $((${size:-0} - 20)); }

# The eighth byte of the answer counts its records.
dns() {
    # shellcheck disable=SC2059
    records=$(printf "$question" | exchange "UDP4:$1:53" 8 | od -An -tu1 -j7 -N1)
    [ "${records:-0}" -gt 0 ]
}

outcome() {
    pid=$$
    [ "$1" = - ] || pid=$(grep -ls -- "$1" /proc/[0-9]*/cgroup | sed -n '1s/[^0-9]//gp')
    for _ in $(seq "$tries"); do
        [ -e "/proc/${pid:-none}/ns/net" ] || { echo gone; return; }
        "$2" "$3" && { echo ok; return; }
    done
    echo failed
}

read -r tries question
while read -r container kind address; do
    echo "$container $kind $address $(outcome "$container" "$kind" "$address" 2>/dev/null)" </dev/null &
done
wait
