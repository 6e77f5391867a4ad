"""All databases as parameters of a test, each with the packages that it needs."""

from __future__ import annotations

import pytest

from tests.databases.galera.galera import Galera
from tests.databases.postgresql.postgresql import Paf, Pgsql
from tests.databases.redis.redis import Redis


KINDS = [
    pytest.param(Paf, marks=pytest.mark.needs(*Paf.needs), id=Paf.name),
    pytest.param(Pgsql, marks=pytest.mark.needs(*Pgsql.needs), id=Pgsql.name),
    pytest.param(Galera, marks=pytest.mark.needs(*Galera.needs), id=Galera.name),
    pytest.param(Redis, marks=pytest.mark.needs(*Redis.needs), id=Redis.name),
]
