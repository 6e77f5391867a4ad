# shellcheck shell=sh
# Sets the old data aside, and puts the complete copy in its place.
: "${data?}" "${ready?}" "${log?}" "${lock_file?}" "${wanted?}"

exec 9>>"$log"
flock -w 1 9 || fail "another rebuild is copying"
[ "$(identifier "$ready")" = "$wanted" ] || fail "$ready is not a copy of the primary"
! is_in_use || fail "a server runs in $data"
if [ -e "$data" ]; then
    old=$data.old-$(date +%Y%m%d-%H%M%S)
    while [ -e "$old" ]; do old=$old+; done
    mv -T "$data" "$old" || exit
fi
mv -T "$ready" "$data" && sync -f "${data%/*}/" || exit
[ -z "$lock_file" ] || rm -f "$lock_file" || exit
for old in "$data".old-*; do [ ! -e "$old" ] || say kept "$old"; done
