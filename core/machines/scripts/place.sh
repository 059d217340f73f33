# Puts directories and files in place, each one whole or not at all. Standard input holds one operation after another:
#   directory - - MODE OWNER PATH
#   absent - - - - PATH
#   file SHA256 SIZE MODE OWNER PATH    followed by SIZE bytes
#   last SHA256 SIZE MODE OWNER PATH    the same, and nothing follows
#   packed SHA256 SIZE MODE OWNER PATH  followed by SIZE bytes in gzip's format; the checksum is of their content
#   copy SHA256 - MODE OWNER PATH       followed by a line with the source; answers "missing<TAB>PATH" where the source
#                                       is not there or is another file
#   fetch SHA256 SIZE MODE OWNER PATH   followed by a line with socat's address of a machine that offers it; answers as
#                                       copy does, or "unreached<TAB>PATH" where nothing arrives
# Each large program is answered with "placed<TAB>SHA256 CTIME PATH", so that the next probe need not read it again.
#
# A process costs more than most files do. So files are first written beside their places; "$@" are those that wait there.
# Then one process takes all checksums, one syncs all files, and one syncs their folders.
umask 077
LC_ALL=C
export LC_ALL
end='
'
sums='' copies=$end folders=$end

# The arguments are files that did not get to their places.
failed() {
    rm -f -- "$@" 2>/dev/null
    printf 'failed\t%s\n' "$path" >&2
    # The folder itself may be what there was no room for.
    until [ -d "$folder" ]; do folder=${folder%/*}; folder=${folder:-/}; done
    df -Ph -- "$folder" 2>/dev/null | sed -n '2s/^/usage\t/p' >&2
    exit 1
}

# Both print "SHA256 *PATH"; openssl uses the processor's own SHA instructions. With -z, no backslash is escaped.
digests() {
    if command -v openssl >/dev/null 2>&1; then openssl dgst -sha256 -r "$@"; else sha256sum -bz -- "$@" | tr '\0' '\n'; fi
}

changed() {
    case $folders in *"$end$1$end"*) ;; *) folders="$folders$1$end" ;; esac
}

parents() {
    [ -d "$folder" ] || (umask 022 && mkdir -p -- "$folder")
}

# Leftovers are those of runs that were killed.
prepare() {
    parents || return 1
    for leftover in "$folder/.${path##*/}.gondolier."*; do
        if [ -e "$leftover" ]; then rm -f -- "$leftover"; fi
    done
    # What is created with the right mode needs no chmod.
    if [ "$mode" = 0644 ]; then umask 022; fi
}

rights() {
    umask 077
    case $mode$owner in
        0600root | 0644root) ;;
        *) chown -- "$owner" "$temporary" && chmod -- "$mode" "$temporary" ;;
    esac
}

directory() {
    (umask 022 && mkdir -p -- "$path") && chown -- "$owner" "$path" && chmod -- "$mode" "$path" && changed "$path"
}

absent() {
    rm -rf -- "$path" && changed "$folder"
}

write() {
    prepare && head -c "$size" >"$temporary" && rights
}

# cat needs half the processor time of head, whose blocks are small.
last() {
    prepare && cat >"$temporary" && rights
}

# gzip ends with 1 for a spoiled input and for a full disk alike; the checksum finds the first, and cat the second.
unpack() {
    prepare && head -c "$size" | { gzip -dc 2>/dev/null; cat >/dev/null; } | cat >"$temporary" && rights
}

fetch() {
    IFS= read -r source
    copies="$copies$temporary$end"
    prepare || return 1
    socat -u -b 262144 -T 30 "TCP4:$source,connect-timeout=4" STDOUT </dev/null 2>/dev/null |
        head -c "$size" >"$temporary" || return 1
    if [ -s "$temporary" ]; then rights; else rm -f -- "$temporary" && printf 'unreached\t%s\n' "$path"; fi
}

copy() {
    IFS= read -r source
    if [ ! -r "$source" ]; then
        printf 'missing\t%s\n' "$path"
        return
    fi
    copies="$copies$temporary$end"
    prepare && : >"$temporary" && cp -- "$source" "$temporary" && rights
}

placed() {
    changed "${target%/*}"
    [ ! -x "$target" ] || find "$target" -size +1024k -printf "placed\t$wanted %C@ %p\n"
}

# Puts the waiting files in place, in their order, up to one that is not what was sent.
settle() {
    [ $# -gt 0 ] || return 0
    found=$end$(digests "$@")$end
    sync -- "$@" || failed "$@"
    while read -r wanted file; do
        name=${file##*/.}
        target=${file%/*}/${name%.gondolier.*}
        case $found in
            *"$end$wanted *$file$end"*) mv -fT -- "$file" "$target" && placed && continue ;;
            *)
                case $copies in *"$end$file$end"*) rm -f -- "$file"; printf 'missing\t%s\n' "$target"; continue ;; esac
                echo "checksum differs from what was sent" >&2 ;;
        esac
        folder=${file%/*} path=$target
        failed "$@"
    done <<END
${sums%"$end"}
END
    sums=''
}

sync_folders() {
    set --
    while read -r folder; do
        if [ -n "$folder" ] && [ -d "$folder" ]; then set -- "$@" "$folder"; fi
    done <<END
$folders
END
    [ $# = 0 ] || sync -- "$@"
}

while read -r operation sum size mode owner path; do
    folder=${path%/*}
    folder=${folder:-/}
    temporary="$folder/.${path##*/}.gondolier.$$"
    case $operation in
        file) write || { (settle "$@"); failed "$temporary"; } ;;
        packed) unpack || { (settle "$@"); failed "$temporary"; } ;;
        last | copy | fetch) "$operation" || { (settle "$@"); failed "$temporary"; } ;;
        directory | absent) settle "$@"; set --; "$operation" || failed ;;
        *) settle "$@"; echo "unknown operation $operation" >&2; exit 2 ;;
    esac
    if [ -e "$temporary" ]; then
        sums="$sums$sum $temporary$end"
        set -- "$@" "$temporary"
    fi
done
settle "$@"
sync_folders
