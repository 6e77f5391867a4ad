# shellcheck shell=sh
# Tells what a quorum disk holds now. Other nodes write to it, so this machine's cache is not asked if possible.
: "${path?}" "${size?}"
set -eu

beginning() { dd if="$path" bs="$size" count=1 status=none "$@"; }

if [ ! -e "$path" ]; then
    [ ! -d "${path%/*}/" ] || say absent
    exit
fi
[ -b "$path" ] || [ -f "$path" ] || fail 'it is neither a file nor a block device'
if beginning iflag=direct of=/dev/null 2>/dev/null; then how=direct; else how=nocache; fi
beginning iflag="$how" of=/dev/null
beginning iflag="$how" | say_input disk
[ -b "$path" ] || say size "$(stat -L -c %s "$path")"
