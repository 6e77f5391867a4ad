# shellcheck shell=sh disable=SC2034
# What the scripts of a rebuild share. A copy is made in $new, renamed to $ready when it is complete, and then to $data.
: "${user?}" "${bindir?}" "${datadir?}" "${config?}" "${conninfo?}"

cd / || exit
home=$(getent passwd "$user") || fail "there is no user $user"
home=$(printf '%s\n' "$home" | cut -d: -f6)
data=$(readlink -m "$datadir")
new=$data.hashell-new ready=$data.hashell-ready
# Whoever works on these directories holds a lock on the log.
log=/run/hashell-rebuild-$(printf %s "$data" | cksum | cut -d' ' -f1).log
unset PGHOST PGHOSTADDR PGPORT PGUSER PGPASSWORD PGPASSFILE PGSERVICE PGOPTIONS
export PGCONNECT_TIMEOUT=20

as_owner() { HOME=$home setpriv --reuid "$user" --regid "$(id -g "$user")" --init-groups "$@"; }

identifier() { as_owner "$bindir/pg_controldata" "$1" 2>/dev/null | sed -n 's/^Database system identifier: *//p'; }

# All processes of a server work in its data directory. postmaster.pid says nothing after a crash.
is_in_use() {
    set -- find -L /proc/[0-9]*/cwd -maxdepth 0 -samefile "$data" -printf '%h/comm\n'
    { "$@"; as_owner "$@"; } 2>/dev/null | xargs -r cat 2>/dev/null | grep -qx 'postgres\|postmaster'
}

# Sets $source to the connection that the standby will use, so that a wrong password shows before any change.
# The copy gets a name of its own, or the agent would take it for the standby; and timers that bear a slow disk.
find_source() {
    source=$conninfo own=$data
    [ -d "$own" ] || own=$ready
    if [ -z "$source" ]; then
        file=$(readlink -m "$config")
        case $file in "$data"/*) file=$own${file#"$data"} ;; esac
        source=$(as_owner "$bindir/postgres" -C primary_conninfo -D / --config-file="$file" --data-directory="$own") || exit
    fi
    case $source in '' | postgres*://*) fail "$config must set primary_conninfo, in the form 'host=ADDRESS …'" ;; esac
    # Other users can read arguments, but not the environment.
    pattern="(^| )password *= *('((\\\\.|[^'\\\\])*)'|((\\\\.|[^ \\\\'])(\\\\.|[^ \\\\])*))"
    password=$(printf '%s\n' "$source" | sed -En "/$pattern/{s/.*$pattern.*/\\3\\5/; s/\\\\(.)/\\1/g; p}")
    [ -z "$password" ] || export PGPASSWORD="$password"
    source=$(printf '%s\n' "$source" | sed -E "s/$pattern//g")
    source="$source dbname=replication application_name=hashell-rebuild options='' tcp_user_timeout=60000"
}
