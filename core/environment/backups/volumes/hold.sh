#!/bin/sh
# Holds directories still while they are read: LEASE alone|together "USER…" DIRECTORY…
# A user is a pod's uid or a container's id. Its control group is frozen, which also holds the containers that a kubelet
# starts in it meanwhile (kernel.org, admin-guide/cgroup-v2, "cgroup.freeze"; admin-guide/cgroup-v1/freezer-subsystem).
# Prints "copied" if the users run again and .NAME.copy beside each directory is to be read, else "frozen". Ends when the
# lease is removed, or was not touched for a minute; prints "released" only if everything stood still until then.
# "together" with other machines, it first prints "ready" and then "held", and goes on each time the lease is removed.
lease=$1 company=$2 users=$3
shift 3
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
    root=/sys/fs/cgroup switch=cgroup.freeze on=1 off=0 state=cgroup.events still="frozen 1"
else
    root=/sys/fs/cgroup/freezer switch=freezer.state on=FROZEN off=THAWED state=freezer.state still=FROZEN
fi
groups= liveness=

fail() { echo "$1"; exit 1; }

thaw() {
    for group in $groups; do echo "$off" >"$group/$switch"; done 2>/dev/null
    [ -z "$liveness" ] || systemctl start --no-block gondolier-liveness.service
    groups= liveness=
}

copy_of() { echo "${1%/*}/.${1##*/}.copy"; }

remove_copies() { for directory; do rm -rf "$(copy_of "$directory")" "$(copy_of "$directory")-lists"; done; }

# Whether a group is frozen within half a second.
is_frozen() {
    for _ in 1 2 3 4 5; do
        grep -qsx "$still" "$1/$state" && return
        sleep 0.1
    done
    return 1
}

# With cgroup v1, a group in which a process is just being started can stay FREEZING for ever, unless it is thawed and
# frozen again (github.com/opencontainers/cgroups, fs/freezer.go).
freeze() {
    tries=60
    until echo "$on" >"$1/$switch" && is_frozen "$1"; do
        [ $((tries -= 1)) -gt 0 ] || fail "a user of the volume could not be frozen"
        [ "$switch" != freezer.state ] || { echo "$off" >"$1/$switch" && sleep 0.01; }
    done
}

require_frozen() { for group in $groups; do is_frozen "$group" || fail "$1"; done; }

# A fifth of the disk stays free: a kubelet evicts pods below 15 % (kubernetes.io, "Node-pressure Eviction").
has_room() {
    needed=$(du -Dskc "$@" 2>/dev/null | tail -n 1 | cut -f 1)
    for directory; do
        df -Pk "${directory%/*}/" | awk -v needed="$needed" 'NR == 2 { exit $4 - needed < $2 / 5 }' || return 1
    done
}

copy() { for directory; do cp -auT --reflink=auto "$directory/" "$(copy_of "$directory")" 2>/dev/null || return 1; done; }

list_files() { find "$1/" -xdev -type f -links 1 ! -newerct "@$2" -printf '%i %C@ %s %T@ %P\0'; }

# Copies while the users run, so that they wait only for the files that change. After a sync, these file systems give a
# file a new ctime at every write, also through a mapping (Linux, `page_mkwrite`); times may be two seconds coarse.
copy_early() {
    case $(stat -fc %T "$1/") in ext2/ext3 | xfs | btrfs) ;; *) return ;; esac
    lists=$(copy_of "$1")-lists settled=$(($(date +%s) - 2))
    sync -f "$1/" && mkdir -m 700 "$lists" || return
    list_files "$1" "$settled" >"$lists/before"
    copy "$1"
} 2>/dev/null

# Leaves in an early copy only whole files whose originals are as before; `copy` adds the rest.
drop_changed() (
    export LC_ALL=C
    early=$(copy_of "$1") && cd "$early-lists" && list_files "$1" "$(date +%s)" >now &&
        sort -z -T . -o both before now && uniq -zd both same && cut -z -d ' ' -f 3- same >kept &&
        find "$early" ! -type d -printf '%s %T@ %P\0' >copied &&
        sort -z -T . -o all copied kept kept && uniq -zu all other && cut -z -d ' ' -f 3- other >dropped &&
        cd "$early" && xargs -0r rm -f -- <"$early-lists/dropped" && find . -mindepth 1 -type d -empty -delete
) 2>/dev/null

complete_copies() {
    for directory; do drop_changed "$directory" || remove_copies "$directory"; done
    copy "$@"
}

# Prints a word, and waits until the lease is removed.
report() {
    touch "$lease"
    echo "$1"
    while [ -n "$(find "$lease" -mmin -1 2>/dev/null)" ]; do sleep 0.1; done
    [ ! -e "$lease" ] || fail "the backup made no progress for a minute, so the volume's users run again"
}

exec 9>"$lease.lock"
flock -w 90 9 || fail "another backup reads volumes on this machine"
trap 'trap "" HUP INT PIPE TERM; thaw; remove_copies "$@"; rm -f "$lease"' EXIT
trap 'exit 1' HUP INT PIPE TERM
remove_copies "$@"
has_room "$@" && room=yes || room=
[ -z "$room" ] || for each; do copy_early "$each"; done
[ "$company" = alone ] || report ready

# On a Docker host, this service would restart a frozen container in a new control group.
if systemctl is-active --quiet gondolier-liveness.service 2>/dev/null; then
    liveness=stopped
    systemctl stop gondolier-liveness.service
fi
for user in $users; do
    # systemd's names have "_" for the "-" of a uid.
    group=$(find "$root" -type d -name "*$(echo "$user" | tr - '?')*" -prune -print 2>/dev/null)
    [ -n "$group" ] || fail "$user uses the volume, but has no control group to freeze"
    groups="$groups $group"
done
for group in $groups; do freeze "$group"; done

[ -n "$room" ] && complete_copies "$@" && result=copied || result=frozen
[ "$company" = alone ] || report held
if [ "$result" = copied ]; then
    require_frozen "a user of the volume ran while it was copied"
    thaw
else
    remove_copies "$@"
fi
report "$result"
require_frozen "a user of the volume ran while it was read"
echo released
