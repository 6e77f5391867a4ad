# shellcheck shell=sh
# Asks the primary for its standbys, and with $is_thorough for what a copy needs. It only reads.
: "${bindir?}" "${data?}" "${host?}" "${port?}" "${is_thorough?}"

ask() { as_owner "$bindir/psql" -XAtw -F ' ' --host="$host" --port="$port" --dbname=postgres --command="$1"; }

rows=$(ask "SELECT 'standby', lower(application_name), state, flush_lsn::text FROM pg_stat_replication
    WHERE state IN ('catchup', 'streaming') AND flush_lsn IS NOT NULL AND application_name ~ '^\S+\$'
    UNION ALL SELECT 'primary', '', '', '' WHERE NOT pg_is_in_recovery()") || exit
printf '%s\n' "$rows" | while read -r kind name state position; do say "${kind:-none}" "$name" "$state" "$position"; done
[ -n "$is_thorough" ] || exit 0
say identifier "$(identifier "$data")"
say version "$(cat "$data/PG_VERSION")"
say size_kib "$(du -sk --apparent-size --exclude=pg_wal "$data" 2>/dev/null | cut -f1)"
say keeps_wal "$(ask "SELECT setting FROM pg_settings WHERE name IN ('wal_keep_size', 'wal_keep_segments')")"
# The name of a WAL file has 8 digits of the timeline, and 16 of the position.
say oldest_wal "$(ask "SELECT min(name COLLATE \"C\") FROM pg_ls_waldir()
    WHERE name ~ ('^' || left(pg_walfile_name(pg_current_wal_lsn()), 8) || '[0-9A-F]{16}\$')")"
[ -z "$(ls "$data/pg_tblspc")" ] || say tablespaces
