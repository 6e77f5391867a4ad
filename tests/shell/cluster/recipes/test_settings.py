"""Configuration files are read as their servers read them. The servers' own programs confirm the examples."""

from __future__ import annotations

import subprocess

import pytest

from tests.shell.cluster.recipes.nodes import EACH, Nodes


ONE = ("node1",)
POSTGRESQL = [
    {"conf": "CLUSTER_NAME wanted#comment\r\n"},
    {"conf": "cluster_name = 'old'\n\tcluster_name='wanted'  # 'other'\n#cluster_name = new"},
    {"conf": "cluster_name = old\ninclude 'sub/a'\n", "sub/a": "include = b", "sub/b": "cluster_name = wanted"},
    {"conf": "cluster_name = wanted\ninclude_if_exists 'none'\n"},
    {"conf": "include_dir 'd'", "d/1.conf": "cluster_name=a", "d/2.conf": "cluster_name=wanted", "d/3.bak": "x"},
    {"conf": "cluster_name = old\n", "postgresql.auto.conf": "cluster_name = 'wanted'\n"},
]
MARIADB = [
    {"conf": "[mysqld]\r\nwsrep-cluster-name = wanted # comment\r\n[client]\r\nwsrep_cluster_name = other\r\n"},
    {"conf": '[galera]\nloose-wsrep_cluster_name="wanted"\n;wsrep_cluster_name=other\n'},
    {"conf": "[mysqld]\nwsrep_cluster_name=a\n!include @HERE@/b\n", "b": "[MariaDB]\nwsrep_cluster_name='wanted'\n"},
    {"conf": "!includedir @HERE@/d/\n", "d/1.cnf": "[server]\nwsrep_cluster_name=wanted\n", "d/2.old": "[server]\nx"},
]
REDIS = [
    {"conf": "dbfilename old\r\n  DBFILENAME 'wanted'\r\n# dbfilename new\r\n"},
    {"conf": "dbfilename old\ninclude @HERE@/b\n", "b": 'dbfilename "wanted"'},
    {"conf": "include @HERE@/d/*.conf\n", "d/1.conf": "dbfilename a", "d/2.conf": "dbfilename wanted"},
]
NAMES = {"postgresql": "cluster_name", "mariadb": "wsrep_cluster_name", "redis": "dbfilename"}


def write(nodes: Nodes, files: dict[str, str]) -> str:
    folder = str(nodes.folder / "node1")
    nodes.write({name: text.replace("@HERE@", folder) for name, text in files.items()}, on=ONE)
    return folder


@pytest.mark.parametrize(
    ("server", "files"),
    [(server, files) for server, all_ in zip(NAMES, (POSTGRESQL, MARIADB, REDIS), strict=True) for files in all_],
)
def test_the_last_value_counts_in_all_included_files(nodes: Nodes, server: str, files: dict[str, str]) -> None:
    write(nodes, files)
    found = nodes.findings(f"needs setting {server} {EACH}/conf {NAMES[server]} unset", nodes=ONE)
    assert found == [f"on node1: {NAMES[server]} is 'wanted' in conf"]


@pytest.mark.needs("pg_createcluster")
@pytest.mark.parametrize("files", POSTGRESQL)
def test_postgresql_reads_the_same(nodes: Nodes, files: dict[str, str]) -> None:
    folder = write(nodes, files)
    command = [
        "/usr/lib/postgresql/15/bin/postgres",
        "-C",
        "cluster_name",
        "-D",
        folder,
        f"--config-file={folder}/conf",
    ]
    assert subprocess.check_output(command, text=True) == "wanted\n"


@pytest.mark.needs("mariadbd")
@pytest.mark.parametrize("files", MARIADB)
def test_mariadb_reads_the_same(nodes: Nodes, files: dict[str, str]) -> None:
    command = ["my_print_defaults", f"--defaults-file={write(nodes, files)}/conf", "--mysqld"]
    assert subprocess.check_output(command, text=True).endswith("name=wanted\n")


@pytest.mark.parametrize(
    ("text", "tests", "expected"),
    [
        ("a = yes", "a is on", ""),
        ("a = FALSE", "a is-not off", "a is 'FALSE' in conf"),
        ("", "a is-not off", ""),
        ("a = ''", "a set", "a is not set in conf"),
        ("a = 'localhost, *'", "a has * ::", ""),
        ("a = 'x\xa0y'", "a has y", "a is 'x\xa0y' in conf"),
        ("a = 'x=1; y = 2;z=3'", "a has z=", ""),
        ("a = 'x=1; y = 2;z=3'", "a has y=2", ""),
        ("a = 'w x;y'", "a has x;y", ""),
        ("a = 'xy=1 y'", "a has y=", "a is 'xy=1 y' in conf"),
        ("a = 5", "a unset or a is 6", "a is '5' in conf"),
        ("b = 1", "a set or b set", ""),
        ("conninfo = 'name = ''@NODE@'' host=x'", "conninfo has name={this.node}", ""),
        (
            "conninfo = 'name=node10 password=s3cret'",
            "conninfo has name={this.node}",
            "conninfo lacks name=node1 in conf",
        ),
        ("a = 1\nb = two words", "a set", "conf:2 is not a setting that PostgreSQL can read"),
        ("include 'none'", "a set", "none does not exist"),
        ("include 'conf'", "a set", "the includes of conf form a loop, or have more than 10 levels"),
    ],
)
def test_settings_are_compared(nodes: Nodes, text: str, tests: str, expected: str) -> None:
    nodes.write({"conf": text})
    found = nodes.findings(f"needs setting postgresql {EACH}/conf {tests}", nodes=ONE)
    assert "".join(found).removeprefix("on node1: ") == expected


def test_each_user_of_redis_has_its_own_rules_and_no_password_is_shown(nodes: Nodes) -> None:
    nodes.write({"conf": "user default on >s3cret +@all -client|pause\nuser app on >s3cret +@all"})
    lines = (f"needs setting redis {EACH}/conf user-{name} has -client|pause" for name in ("default", "app"))
    assert nodes.findings(*lines, nodes=ONE) == ["on node1: user-app lacks -client|pause in conf"]


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-le"])
def test_an_encoding_that_the_server_cannot_read_is_named(nodes: Nodes, encoding: str) -> None:
    nodes.write({"conf": "port 1\n".encode(encoding)})
    assert "byte order mark or is UTF-16" in nodes.findings(f"needs setting redis {EACH}/conf port set", nodes=ONE)[0]
