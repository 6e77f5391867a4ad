# shellcheck shell=sh
# Looks at the node that is to get a copy, and tries its connection to the primary. It only reads.
: "${bindir?}" "${data?}" "${new?}" "${ready?}" "${config?}"

for program in "$bindir/pg_basebackup" "$bindir/postgres" setpriv setsid flock findmnt; do
    command -v "$program" >/dev/null || fail "$program is not installed"
done
[ -d "${data%/*}/" ] || fail "${data%/*} does not exist"
[ -f "$config" ] || [ -d "$ready" ] || fail "$config does not exist"
say data "$data"
say version "$("$bindir/postgres" --version | sed 's/^[^0-9]*\([0-9]*\).*/\1/')"
say identifier "$(identifier "$data")"
say ready_identifier "$(identifier "$ready")"
say ready_wal "$(find "$ready/pg_wal" -maxdepth 1 -printf '%f\n' 2>/dev/null | grep -x '[0-9A-F]\{24\}' | LC_ALL=C sort | tail -n 1)"
say free_kib "$(df -k --output=avail "${data%/*}/" | tail -n 1)"
say leftover_kib "$(du -skc "$new" "$ready" 2>/dev/null | tail -n 1 | cut -f1)"
{ findmnt -lno TARGET; findmnt --fstab -lno TARGET; } 2>/dev/null | while read -r mount; do
    case $mount/ in "$data"/*) say mount "$mount" ;; esac
done
for entry in "$data"/*; do
    if [ -L "$entry" ] && { [ -d "$entry" ] || [ "$entry" = "$data/pg_wal" ]; }; then say link "$entry"; fi
done
! is_in_use || say in_use
find_source
if said=$(as_owner "$bindir/psql" -XAtw --dbname="${source?} replication=true" --command=IDENTIFY_SYSTEM 2>&1); then
    say source "$(printf '%s\n' "$said" | tail -n 1 | cut -d'|' -f1)"
else
    say no_source "$said"
fi
