"""Corrects the promotion scores that PAF gives to standbys, by what the primary knows of them.

PAF rates a standby as soon as it has connected. After a failover it may be the only one, and would then be promoted
without the commits of the first primary. So `crm_master` asks the primary, in the way that PAF does. The score is
stored if the standby gets, within a second, all that the primary has. Otherwise the old score stays.

With `maxlag`, PAF gives a negative score to a standby that lags. A burst of writes would so rule out all standbys,
although a synchronous one has each acknowledged commit. If such a standby catches up within a second, its old score
stays. Otherwise it gets `LAGGING_SCORE`, unless it could not be promoted before.
"""

from __future__ import annotations

from typing import Final


WITHHELD: Final = "--withheld"
"""The last word of a command whose score the daemon does not store."""
LAGGING: Final = "--lagging"
"""The last word of a command whose score is that of a synchronous standby that lags."""

# PAF's words: --lifetime forever --node NODE --quiet --update SCORE. PAF's own rating counts if the query fails, as on
# a standby that names the winner of an election, or before PostgreSQL 10. Its -1 is for a standby that is starting.
CHECK: Final = r"""case "$OCF_RESOURCE_TYPE $3 $6 ${7#-}" in "pgsqlms --node --update "[0-9]*)
    standby="select from pg_stat_replication where application_name = :'node'"
    lacks="not exists ($standby and write_lsn >= :'lsn')"
    case $7 in
        -1) doubt=false ;;
        -*) doubt="exists ($standby and sync_state <> 'async')" ;;
        *) doubt=true ;;
    esac
    answer=$(perl -e '$> = getpwnam shift; exec @ARGV' "${OCF_RESKEY_system_user:-postgres}" \
        "${OCF_RESKEY_bindir:-/usr/bin}/psql" -qXAt -v ON_ERROR_STOP=1 -v "node=$4" \
        -h "$OCF_RESKEY_pghost" -p "${OCF_RESKEY_pgport:-5432}" postgres 2>/dev/null <<END
select pg_current_wal_flush_lsn() as lsn \gset
select pg_sleep(0.05) where $doubt and $lacks;
select pg_sleep(0.95) where $doubt and $lacks;
select $lacks where $doubt;
END
    )
    case $7/$answer in
        -*t) set -- "$@" --lagging ;;
        -*f | *t) set -- "$@" --withheld ;;
    esac
esac
"""
