# Reads, writes and compares directory trees
# A line that calls one of these functions follows.
# Beside a directory NAME are .NAME.incoming, a copy that is not verified yet, and .NAME.stamp, which identifies a copy.
# The agent makes copies in .NAME.early, and lists in .NAME.list what it has sent to another machine.
beside() { printf '%s/.%s.%s' "${1%/*}" "${1##*/}" "$2"; }
is_empty() { [ -z "$(find "$1/" -mindepth 1 -print -quit)" ]; }
archive() { tar --numeric-owner --acls --xattrs --xattrs-include='*' --file - "$@"; }

look() {
    for directory; do
        if [ -d "$directory" ]; then
            if is_empty "$directory"; then content=empty; else content=filled; fi
            echo "$content $(stat -L -c %a "$directory") $(cat "$(beside "$directory" stamp)" 2>/dev/null)"
        else
            echo absent
        fi
    done
}

# 0 for a directory that is absent. Files may vanish meanwhile, for which du fails.
used() { du --summarize --block-size=1 "$1/" 2>/dev/null | awk '{ size = $1 } END { print size == "" ? 0 : size }'; }

available() {
    existing=$1
    until [ -d "$existing/" ]; do existing=${existing%/*}; done
    df --output=avail --block-size=1 "$existing/" | tail -n 1
}

# Containers mount in namespaces of their own, and the table has the path below the root of its file system.
mounted() {
    ending=${1#"${1%/*/*}"}
    if grep -qsF -e "$ending /" -e "$ending/" /proc/[0-9]*/mountinfo; then echo yes; fi
}

pack() { archive --create --format=posix --sparse --warning=no-file-ignored --directory "$@" .; }

# Sockets are left out, as tar does it. dash has no pipefail.
digest() {
    cd "$1" && LC_ALL=C bash -o pipefail -c '{
        find . -type f -printf "%p f %m %U %G %s %Ts\0" -o -type l -printf "%p l %U %G %l\0" \
            -o ! -type s -printf "%p %y %m %U %G\0" | sort -z &&
        find . -type f -print0 | sort -z | xargs -0 -r sha256sum -z
    } | sha256sum'
}

unpack() {
    incoming=$(beside "$1" incoming)
    mkdir -p -m 0700 "${1%/*}" && rm -rf "$incoming" && mkdir "$incoming" &&
        archive --extract --same-owner --same-permissions --warning=no-timestamp --directory "$incoming" &&
        sync -f "$incoming"
}

discard() { rm -rf "$(beside "$1" incoming)"; }

# Prints the new name, unless the directory was empty.
set_aside() {
    if [ -d "$1" ] && ! rmdir "$1" 2>/dev/null; then
        aside=$1.before-$(date -u +%Y%m%dT%H%M%S.%N)
        mv -T "$1" "$aside" && echo "$aside" || return
    fi
    rm -f "$(beside "$1" stamp)"
}

stamp() {
    echo "$2" >"$(beside "$1" draft)" && sync -f "${1%/*}" &&
        mv -T "$(beside "$1" draft)" "$(beside "$1" stamp)" && sync "${1%/*}"
}

# The copy and its stamp are on the disk before it has the directory's name.
place() { sync -f "$(beside "$1" incoming)" && set_aside "$1" && stamp "$@" && mv -T "$(beside "$1" incoming)" "$1" && sync "${1%/*}"; }

# It loses its name first, so that a half deleted directory is never taken for a copy.
remove() {
    discard "$1" && { [ ! -d "$1" ] || mv -T "$1" "$(beside "$1" incoming)"; } &&
        rm -f "$(beside "$1" stamp)" && abandon "$1" && discard "$1" && drop_copies "$1"
}

# The copies for roll-backs, .NAME.copy-0 and .NAME.copy-1, and what is beside those.
drop_copies() { rm -rf "$(beside "$1" copy-)"[01] "${1%/*}/..${1##*/}.copy-"[01].*; }

# Makes way for a copy of the directory: an older one in its place goes, and so do those of directories that are gone.
clear_copy() {
    for copy in "${1%/*}"/.[!.]*.copy-[01]; do
        name=${copy##*/} name=${name#.}
        if [ -d "$copy" ] && [ ! -d "${1%/*}/${name%.copy-?}" ]; then remove "$copy" || return; fi
    done
    remove "$2"
}

create() { mkdir -p -m 0700 "${1%/*}" && mkdir -p "$1" && chmod 0777 "$1" && stamp "$@"; }

abandon() { rm -rf "$(beside "$1" early)" "$(beside "$1" list)"; }
