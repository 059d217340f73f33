# Inspects and refills directories that cannot be renamed
# A line that calls one of these functions follows. Names that begin with ".gondolier." are ours.
archive() { tar --numeric-owner --acls --xattrs --xattrs-include='*' --file - "$@"; }
contents() { top=$1 && shift && find "$top/" -mindepth 1 -maxdepth 1 ! -name '.gondolier.*' "$@"; }

has_mount_below() {
    findmnt --list --noheadings --output TARGET |
        prefix="$1/" awk 'index($0, ENVIRON["prefix"]) == 1 { found = 1 } END { exit !found }'
}

state() {
    [ -e "$1" ] || { echo empty && return; }
    case $(findmnt --noheadings --output FSTYPE --target "$1" | tail -n 1) in
    nfs* | cifs | smb* | ceph | 9p | virtiofs | fuse.*) echo remote && return ;;
    esac
    if [ -d "$1" ]; then
        if has_mount_below "$1"; then echo nested
        elif [ -n "$(contents "$1" ! -name lost+found -print -quit)" ]; then echo filled
        else echo empty; fi
    elif [ -f "$1" ]; then echo file
    else echo special; fi
}

inspect() { for path; do real=$(realpath -m "$path") && echo "$(state "$real") $real" || return; done; }

# A kubelet keeps a bind mount of a volume of the type `local` (kubernetes, pkg/volume/local, `SetUpAt`).
held_by_kubelet() { if grep -qF "/kubernetes.io~local-volume/$1 " /proc/self/mounts; then echo yes; fi; }

# Whether the second path, a bind mount, shows something in the first.
shows_part_of() { find "$1/" -xdev -samefile "$2" -printf yes -quit 2>/dev/null || true; }

# Gives the first directory the contents, owner and mode of the second, which is on the same file system, and deletes
# that. After an interruption, the same call goes on: the mark says that what is in the first directory is new.
refill() {
    mark=$2/.gondolier.cleared
    if [ ! -e "$mark" ]; then
        mkdir -p "$1" && contents "$1" ! -name lost+found -exec rm -rf --one-file-system {} + &&
            archive --create --format=posix --no-recursion --directory "$2" . |
            archive --extract --same-owner --same-permissions --warning=no-timestamp --directory "$1" &&
            sync -f "$1" && touch "$mark" && sync -f "$mark" || return
    fi
    contents "$2" -exec sh -ec '
        for entry; do
            if [ -e "$0/${entry##*/}" ]; then rm -rf --one-file-system "$0/${entry##*/}"; fi
        done
        mv -t "$0/" "$@"' "$1" {} + &&
        sync -f "$1" && rm -rf "$2.done" && mv -T "$2" "$2.done" && rm -rf "$2.done" && sync -f "$1"
}
