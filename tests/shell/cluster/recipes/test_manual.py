"""The manual and the recipes agree."""

from __future__ import annotations

import re
from itertools import chain
from pathlib import Path
from textwrap import indent

import pytest

from hashell.cluster.recipes.catalog import BUILT_IN
from hashell.cluster.recipes.recipe import read_recipe
from hashell.cluster.recipes.vocabulary import TERMS
from hashelld.cib.moves import is_rebuild_ban
from hashelld.model.history import Role
from hashelld.policy.plan import plan
from tests.build import cluster
from tests.labs.loopback import run_program
from tests.shell.cluster.recipes.nodes import EACH, Nodes
from tests.tidy.sources import ROOT


DATABASES = (ROOT / "man/hashell-databases.7.md").read_text(encoding="utf-8")
SERVICES = (ROOT / "man/hashell-services.7.md").read_text(encoding="utf-8")
WITH_PRECONDITIONS = DATABASES + SERVICES[SERVICES.index("\n## SHARED DISK\n") :]
FORMAT = (ROOT / "man/hashell-recipes.5.md").read_text(encoding="utf-8")
CLUSTER = """\
node node1
node node2
node node3
primitive power stonith:fence_dummy params pcmk_host_list='node1 node2 node3'
"""


def block(page: str, containing: str) -> str:
    return next(one for one in re.findall(r"```\w+\n(.*?)```", page, flags=re.DOTALL) if containing in one)


@pytest.mark.needs("heartbeat:pgsqlms", "heartbeat:galera", "fence_dummy", "haproxy", "nginx")
@pytest.mark.parametrize("line", re.findall(r"^hashell (script run .*)", WITH_PRECONDITIONS, flags=re.MULTILINE))
def test_the_real_agents_accept_each_line_without_a_warning(line: str, tmp_path: Path) -> None:
    (tmp_path / "cib.crm").write_text(CLUSTER)
    ran = run_program("hashell", "--cib", str(tmp_path / "cib.crm"), *line.split()).ok()
    assert set(re.findall(r"^warning: \[(.*?)\]", ran.err, flags=re.MULTILINE)) == {"not-checked"}, ran.err


@pytest.mark.parametrize(
    ("name", "file", "containing"),
    [
        ("postgresql", "postgresql.conf", "wal_"),
        ("galera", "conf", "wsrep_on"),
        ("redis", "conf", "appendonly"),
    ],
)
def test_the_settings_are_those_that_the_recipe_asks_for(nodes: Nodes, name: str, file: str, containing: str) -> None:
    recipe = (Path(BUILT_IN) / f"{name}.crm").read_text()
    lines = re.findall(r"^#: ((?:needs|advises) (?:without \S+ )?setting .*)", recipe, flags=re.MULTILINE)
    header = ("ip=10.0.0.9: x", "port=6379: x", f"confdir={EACH}: x", f"config={EACH}/conf: x")
    header += ("sync-standbys=1: x", "appendonly=yes: x", *lines)
    nodes.write({file: ""})
    assert nodes.findings(*header, nodes=("node1",))
    documents = re.findall(r"(?s)\.co?nf <<'?END'?\n(.*?)\nEND", DATABASES.replace(r"\$(hostname -s)", "node1"))
    nodes.write({file: "\n".join(one for one in documents if containing in one)})
    assert nodes.findings(*header, nodes=("node1",)) == []


def test_every_built_in_recipe_is_listed() -> None:
    section = SERVICES.partition("\n## RECIPES\n")[2].partition("\n## ")[0]
    cells = re.findall(r"^\| (`.*?) \|", section, flags=re.MULTILINE)
    listed = [name.strip("`") for cell in cells for name in cell.split(", ")]
    assert sorted(listed) == sorted(path.stem for path in Path(BUILT_IN).glob("*.crm"))


def test_every_precondition_is_described() -> None:
    described = re.findall(r"^\| `([a-z-]+)", FORMAT.partition("## PRECONDITIONS")[2], flags=re.MULTILINE)
    assert described == list(TERMS)


def test_the_example_is_a_recipe() -> None:
    recipe = read_recipe("app", block(FORMAT, "Our application"))
    values = recipe.values({"ip": "10.0.0.9"}, ())
    assert recipe.preconditions[1].sentence(values) == "the file /etc/app.conf exists"


@pytest.mark.parametrize("name", ["postgresql", "redis"])
def test_a_standby_with_a_slightly_better_score_does_not_take_over(name: str) -> None:
    """Redis adds its clients to the score, and PAF writes the scores one by one. Only the address holds the primary."""
    recipe = read_recipe(name, (Path(BUILT_IN) / f"{name}.crm").read_text())
    statements = recipe.statements(recipe.values({"ip": "10.0.0.9"}, ("n1", "n2"))).replace("\\\n", " ")
    state = "active db on n1\npromoted db on n2\nactive db-ip on n2\n"
    state += "attribute n1 master-db=105\nattribute n2 master-db=101"
    placement = plan(cluster(f"cluster nodes=n1,n2\n{indent(statements, '  ')}{state}")).placement
    assert [placed.node for placed in placement if placed.role is Role.PROMOTED] == ["n2"]


@pytest.mark.parametrize("name", ["postgresql", "postgresql-pgsql"])
def test_only_the_first_primary_is_started(name: str) -> None:
    recipe = read_recipe(name, (Path(BUILT_IN) / f"{name}.crm").read_text())
    values = recipe.values({"ip": "10.0.0.9", "primary": "n2"}, ("n1", "n2", "n3"))
    statements = recipe.statements(values).replace("\\\n", " ")
    view = cluster(f"cluster nodes=n1,n2,n3\n{indent(statements, '  ')}")
    assert {placed.node for placed in plan(view).placement if placed.node} == {"n2"}
    assert [one.node for one in filter(is_rebuild_ban, view.cib.constraints)] == ["n1", "n3"]


@pytest.mark.parametrize(
    ("primary", "found"),
    [
        ("node1", []),
        ("node2", ["on node2: PG_VERSION does not exist"]),
        ("node9", ["there is no node 'node9'"]),
        ("", ["on node2 and node3: PG_VERSION does not exist"]),
    ],
)
def test_with_a_first_primary_only_that_needs_data(nodes: Nodes, primary: str, found: list[str]) -> None:
    nodes.write({"PG_VERSION": "17"}, on=("node1",))
    lines = (
        f"needs with primary postgresql-primary {EACH} {{primary}}",
        f"needs without primary file {EACH}/PG_VERSION",
    )
    assert nodes.findings(f"primary={primary}: x", *lines) == found


@pytest.mark.parametrize("name", ["postgresql", "postgresql-pgsql"])
def test_a_server_whose_log_would_be_discarded_is_refused(nodes: Nodes, name: str) -> None:
    lines = re.findall(r"(?m)^#: (needs setting .*)", (Path(BUILT_IN) / f"{name}.crm").read_text())
    nodes.write({"postgresql.conf": ""})
    found = nodes.findings("ip=10.0.0.9: x", "port=5432: x", f"confdir={EACH}: x", *lines, nodes=("node1",))
    assert "on node1: logging_collector is not set in postgresql.conf" in found


@pytest.mark.parametrize(("count", "standbys", "is_warned"), [(2, 1, True), (3, 1, False), (3, 2, True), (2, 0, False)])
def test_paf_warns_if_commits_would_wait_for_a_lost_node(
    nodes: Nodes, count: int, standbys: int, *, is_warned: bool
) -> None:
    lines = re.findall(
        r"(?m)^#: (advises spare-standby .*)\n#: (else .*)", (Path(BUILT_IN) / "postgresql.crm").read_text()
    )
    names = ("node1", "node2", "node3")[:count]
    found = nodes.survey(f"sync-standbys={standbys}: x", *chain(*lines), nodes=names).diagnostics()
    assert [(one.is_warning, "postgresql-pgsql" in one.hint) for one in found] == ([(True, True)] if is_warned else [])
