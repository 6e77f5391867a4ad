"""The defaults of a recipe follow what the machine has installed."""

from __future__ import annotations

from functools import partial
from pathlib import Path

import pytest

from hashell.cluster.recipes.catalog import BUILT_IN
from hashell.cluster.recipes.defaults import has_path, postgresql_versions
from hashell.cluster.recipes.recipe import read_recipe
from hashell.errors import Refused
from tests.shell.cluster.recipes.nodes import EACH, Nodes


REDIS = "/usr/bin/redis-server /etc/redis/redis.conf"
VALKEY = "/usr/bin/valkey-server /etc/valkey/valkey.conf"
OF_REDIS = "params config=/etc/redis/redis.conf port=6379 op start"
OF_VALKEY = (
    "params config=/etc/valkey/valkey.conf port=6379 bin=/usr/bin/valkey-server client_bin=/usr/bin/valkey-cli "
    "user=valkey rundir=/run/valkey op start"
)
DEBIAN = "/usr/lib/postgresql/17/bin/pg_ctl"


@pytest.mark.parametrize(
    ("line", "files", "part"),
    [
        ("redis", "", OF_REDIS),
        ("redis", REDIS, OF_REDIS),
        ("redis", f"{REDIS} {VALKEY}", OF_REDIS),
        ("redis server=redis", VALKEY, OF_REDIS),
        ("redis", VALKEY, OF_VALKEY),
        ("redis", f"{VALKEY} /usr/bin/redis-server", OF_VALKEY),  # A link, for compatibility.
        ("redis", f"{VALKEY} /etc/redis/redis.conf", OF_VALKEY),  # Left by a package that was removed.
        ("redis server=valkey", f"{REDIS} {VALKEY}", OF_VALKEY),
        ("redis bin=/opt/server user=cache", REDIS, "port=6379 bin=/opt/server user=cache op start"),
        ("web-server id=a", "", "configfile=/etc/apache2/apache2.conf"),
        ("web-server id=a", "/etc/apache2/apache2.conf /etc/apache2/httpd.conf", "=/etc/apache2/apache2.conf"),
        ("web-server id=a", "/etc/httpd/conf/httpd.conf", "configfile=/etc/httpd/conf/httpd.conf"),
        ("web-server id=a", "/etc/apache2/httpd.conf", "configfile=/etc/apache2/httpd.conf"),
        ("galera", "/etc/mysql/my.cnf /etc/my.cnf", "config=/etc/mysql/my.cnf datadir=/var/lib/mysql op start"),
        ("galera", "/etc/my.cnf", "config=/etc/my.cnf datadir=/var/lib/mysql log=/var/log/mysqld.log op start"),
        ("postgresql", f"{DEBIAN} /usr/bin/pg_ctl /usr/pgsql-15/bin/pg_ctl", "pgdata=/etc/postgresql/17/main"),
        ("postgresql", "/usr/pgsql-15/bin/pg_ctl", "bindir=/usr/pgsql-15/bin pgdata=/var/lib/pgsql/15/data"),
        ("postgresql", "/usr/bin/pg_ctl", "bindir=/usr/bin pgdata=/var/lib/pgsql/data datadir=/var/lib/pgsql/data"),
        ("postgresql-pgsql version=16", "", "pgctl=/usr/lib/postgresql/16/bin/pg_ctl"),
        ("postgresql-pgsql", "/usr/pgsql-15/bin/pg_ctl", "config=/var/lib/pgsql/15/data/postgresql.conf"),
        ("postgresql-pgsql datadir=/srv/db", "/usr/bin/pg_ctl", "pgdata=/srv/db config=/srv/db/postgresql.conf"),
    ],
)
def test_the_defaults_are_those_of_the_machine(tmp_path: Path, line: str, files: str, part: str) -> None:
    for file in files.split():
        (tmp_path / file[1:]).mkdir(parents=True)
    name, *words = f"{line} ip=192.0.2.9".split()
    recipe = read_recipe(name, Path(BUILT_IN, f"{name}.crm").read_text()).on(partial(has_path, root=str(tmp_path)))
    given = dict(word.partition("=")[::2] for word in words)
    text = recipe.statements(recipe.values(given, ("n1", "n2"), postgresql=postgresql_versions(str(tmp_path))))
    assert part in " ".join(text.replace("\\\n", " ").split())


@pytest.mark.parametrize(
    ("line", "told"),
    [("where a=1", "must have the form"), ("where /etc a", "must have the form"), ("where /etc b=1", "uses b without")],
)
def test_a_wrong_layout_is_refused(line: str, told: str) -> None:
    with pytest.raises(Refused, match=told):
        read_recipe("ours", f"#: Ours\n#: a=0: a value\n#: {line}\n")


def test_valkey_has_another_word_for_masterauth(nodes: Nodes) -> None:
    nodes.write({"conf": "primaryauth secret"})
    assert nodes.findings(f"needs setting redis {EACH}/conf masterauth set") == []
