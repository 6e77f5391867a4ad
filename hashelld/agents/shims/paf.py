"""Withholds PAF's promotion score from a standby that is still catching up.

PAF rates a standby as soon as it has connected. After a failover it may be the only one, and would then be promoted
without the commits of the first primary. So `crm_master` asks the primary, in the way that PAF does. The score is
stored if the standby gets, within a second, all that the primary has. Otherwise the old score stays.
"""

from __future__ import annotations

from typing import Final


WITHHELD: Final = "--withheld"
"""The last word of a command whose score the daemon does not store."""

# PAF's words: --lifetime forever --node NODE --quiet --update SCORE. PAF's own rating counts if the query fails, as on
# a standby that names the winner of an election, or before PostgreSQL 10.
CHECK: Final = r"""case "$OCF_RESOURCE_TYPE $3 $6 $7" in "pgsqlms --node --update "[0-9]*)
    lacks="not exists (select from pg_stat_replication where application_name = :'node' and write_lsn >= :'lsn')"
    answer=$(perl -e '$> = getpwnam shift; exec @ARGV' "${OCF_RESKEY_system_user:-postgres}" \
        "${OCF_RESKEY_bindir:-/usr/bin}/psql" -qXAt -v ON_ERROR_STOP=1 -v "node=$4" \
        -h "$OCF_RESKEY_pghost" -p "${OCF_RESKEY_pgport:-5432}" postgres 2>/dev/null <<END
select pg_current_wal_flush_lsn() as lsn \gset
select pg_sleep(0.05) where $lacks;
select pg_sleep(0.95) where $lacks;
select $lacks;
END
    )
    case $answer in *t) set -- "$@" --withheld ;; esac
esac
"""
