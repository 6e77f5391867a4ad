# shellcheck shell=sh
# Makes a base backup beside the data directory. It deletes nothing but its own earlier copies.
: "${user?}" "${bindir?}" "${data?}" "${new?}" "${ready?}"

set -e
# After an interruption between the two renames of swap.sh, only the copy has this node's settings.
[ -e "$data" ] || [ ! -d "$ready" ] || mv -T "$ready" "$data"
rm -rf "$new"
# A directory that is half deleted must not look complete.
[ ! -e "$ready" ] || { mv -T "$ready" "$new" && rm -rf "$new"; }
trap 'rm -rf "$new"' EXIT
mkdir -m "$(stat -c %a "$data" 2>/dev/null | grep -x 750 || echo 700)" "$new"
chown -h "$user:" "$new"
find_source
# With a slot, pg_basebackup would confirm commits as a synchronous standby, and a failover could lose them.
as_owner "$bindir/pg_basebackup" --dbname="${source?}" --pgdata="$new" \
    --no-slot --no-password --checkpoint=fast --progress

# Settings and keys in the data directory belong to the node. Of ALTER SYSTEM, only the way to the primary does.
for entry in "$data"/*.conf "$data/conf.d" "$data"/*.crt "$data"/*.key; do
    if [ -e "$entry" ] && [ "$entry" != "$data/postgresql.auto.conf" ]; then
        as_owner rm -rf "$new/${entry##*/}"
        as_owner cp -a "$entry" "$new/"
    fi
done
of_node='^[[:space:]]*primary_\(conninfo\|slot_name\)'
as_owner touch "$new/standby.signal" "$new/postgresql.auto.conf"
as_owner sed -i "/$of_node/d" "$new/postgresql.auto.conf"
as_owner grep -s "$of_node" "$data/postgresql.auto.conf" | as_owner tee -a "$new/postgresql.auto.conf" >/dev/null
as_owner sync -f "$new"
mv -T "$new" "$ready"
