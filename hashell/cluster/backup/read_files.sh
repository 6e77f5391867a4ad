# shellcheck shell=sh
# Tells files with their modes and owners. Each list has pairs of a name in the backup and a path. It only reads.
: "${files?}" "${optional?}" "${folders?}" "${unit?}" "${bytes_max?}"
set -eu

show() {
    { [ -f "$2" ] && [ -r "$2" ]; } || fail "$2 cannot be read"
    if [ "$(stat -L -c %s "$2")" -gt "$bytes_max" ]; then
        say other "$1"
        return
    fi
    # say_input hides a failure to read, so the size is told, too.
    size=$(wc -c <"$2")
    rights=$(stat -L -c '%a %U %G' "$2")
    say_input file "$1" "$rights" "$size" <"$2"
}

show_if_any() { [ ! -e "$2" ] || show "$1" "$2"; }

show_all() {
    [ -e "$2" ] || return 0
    { [ -d "$2" ] && [ -r "$2" ] && [ -x "$2" ]; } || fail "$2 cannot be read"
    for path in "$2"/*; do
        if [ -f "$path" ]; then
            show "$1${path##*/}" "$path"
        elif [ -e "$path" ] || [ -L "$path" ]; then
            say other "$1${path##*/}"
        fi
    done
}

for_each_pair() {
    showing=$1
    eval "set -- $2"
    while [ $# -gt 0 ]; do
        "$showing" "$1" "$2"
        shift 2
    done
}

say host "$(uname -n)"
say boot "$(systemctl is-enabled "$unit" 2>/dev/null)"
for_each_pair show "$files"
for_each_pair show_if_any "$optional"
for_each_pair show_all "$folders"
