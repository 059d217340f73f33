# Prepares and fills the subdirectory of a volume that stands in for an image's volume
# A line that calls one of these functions follows. ROOT is a volume's directory, and PATH is relative to it, or ".".
# Beside a subdirectory NAME that was filled, .NAME.origin says "copying SOURCE" or "copied SOURCE".
note_of() { printf '%s/.%s.origin' "${1%/*}" "${1##*/}"; }
place_of() { if [ "$2" = . ]; then echo "$1"; else echo "$1/$2"; fi; }
# A runtime leaves directories and empty files where it has mounted something.
has_data() { [ -n "$(find "$1/" ! -type d ! -empty -print -quit 2>/dev/null)" ]; }

# DIRECTORY...: prints "data" or "empty" for each, and its note.
survey() {
    for directory; do
        if has_data "$directory"; then content=data; else content=empty; fi
        echo "$content $(head -n 1 "$(note_of "$directory")" 2>/dev/null)"
    done
}

# ROOT PATH: a new directory is like its parent. Containers write to ROOT, so a link in it may lead anywhere.
nest() {
    parent=$1 rest=
    [ "$2" = . ] || rest=$2/
    mkdir -p "$1" || return
    while [ -n "${rest%%/*}" ]; do
        child=$parent/${rest%%/*} rest=${rest#*/}
        if [ -L "$child" ]; then echo "$child is a symbolic link" >&2 && return 1; fi
        if [ ! -d "$child" ]; then
            mkdir "$child" && chown --reference="$parent" "$child" && chmod --reference="$parent" "$child" || return
        fi
        parent=$child
    done
}

write_note() { rm -f "$(note_of "$1")" && echo "$2" >"$(note_of "$1")" && sync -f "$1"; }
duplicate() { cp --archive --reflink=auto --sparse=auto -T "$1/." "$2" && sync -f "$2"; }

# ROOT PATH SOURCE: copies SOURCE there. If the place has data too, prints where the data that is not used is kept.
# A place that another source has filled before stays in use: this container began later, with an empty volume.
fill() {
    place=$(place_of "$1" "$2") && nest "$1" "$2" || return
    aside=$place.before-$(date -u +%Y%m%dT%H%M%S.%N) note=$(head -n 1 "$(note_of "$place")" 2>/dev/null)
    if has_data "$place" && ! has_data "$3"; then return 0; fi
    if [ "${note%% *}" = copied ] && [ "$note" != "copied $3" ] && has_data "$place"; then
        duplicate "$3" "$aside" && echo "$aside"
        return
    fi
    if has_data "$place"; then mv -T "$place" "$aside" && echo "$aside" && nest "$1" "$2" || return; fi
    find "$place/" -mindepth 1 -delete && write_note "$place" "copying $3" && duplicate "$3" "$place" &&
        write_note "$place" "copied $3"
}
