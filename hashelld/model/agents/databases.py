"""The types of the agents for replicated data whose behaviour hashell knows."""

from __future__ import annotations

from typing import Final


DRBD: Final = "drbd"
GALERA: Final = "galera"
PAF: Final = "pgsqlms"
PGSQL: Final = "pgsql"
REDIS: Final = "redis"
POSTGRESQL: Final = frozenset({PAF, PGSQL})

PGDATA, PGPORT = "/var/lib/pgsql/data", "5432"
"""The defaults of both agents of PostgreSQL."""

LAGGING_SCORE: Final = 2
"""The promotion score of a synchronous standby of PAF that lags. It is positive, and none that PAF gives."""
