"""What all recipes have in common, and what the cluster does with their resources."""

from __future__ import annotations

from pathlib import Path
from textwrap import indent

import pytest

from hashell.cluster.recipes.catalog import BUILT_IN
from hashell.cluster.recipes.defaults import META, postgresql_versions
from hashell.cluster.recipes.recipe import UNKNOWN_VERSION, Recipe, read_recipe
from hashell.language.parse import parse_text
from hashelld.cib.view import ClusterView
from hashelld.policy.plan import plan
from hashelld.policy.state.expand import expand
from tests.build import cluster
from tests.shell.memory import Shell


RECIPES = {path.stem: read_recipe(path.stem, path.read_text()) for path in sorted(Path(BUILT_IN).glob("*.crm"))}
URL = "http://localhost/health?a=1&b=2"
EXCEPTIONS = {
    ("booth-site", "x-ip"): {"resource-stickiness": "INFINITY"},  # As booth's manual has it.
    ("booth-site", "x-daemon"): {"resource-stickiness": "INFINITY"},
    ("drbd", "x-drbd"): {"migration-threshold": "INFINITY"},  # A copy that refuses promotion must keep syncing.
    ("ipmi-fencing", "fence-n1"): {"migration-threshold": "INFINITY"},
    ("postgresql-pgsql", "x"): {"migration-threshold": "2"},  # A crash counts twice, and the agent cannot restart.
    ("redis", "x"): {"migration-threshold": "5"},  # A crash counts twice, so this is the third.
    **{(name, "x-url"): {"migration-threshold": "1"} for name in ("service", "web-server", "haproxy")},
}


def given(recipe: Recipe, url: str = "") -> dict[str, str]:
    known = {"id": "x", "node": "n1", "first": "a", "second": "b", "ip": "192.0.2.9", "url": url}
    return {one.name: known.get(one.name, "y") for one in recipe.parameters if one.default is None or one.name in known}


def view(name: str, state: str = "", *, url: str = "", more: str = "", options: str = "") -> ClusterView:
    recipe = RECIPES[name]
    text = recipe.statements(recipe.values(given(recipe, url), ("n1", "n2"))).replace("\\\n", " ")
    return cluster(f"cluster nodes=n1,n2 {options}\n{indent(text + more, '  ')}\n{state}")


def homes(seen: ClusterView) -> dict[str, str | None]:
    return {placed.resource: placed.node for placed in plan(seen).placement}


@pytest.mark.parametrize("name", RECIPES)
def test_every_resource_has_the_shared_defaults(name: str) -> None:
    for item in expand(view(name, url=URL, more="primitive a Dummy\nprimitive b Dummy")).primitives():
        if item.base_id not in ("a", "b"):
            wanted = META | EXCEPTIONS.get((name, item.base_id), {})
            assert {key: item.meta.get(key) for key in META} == wanted, item.id


@pytest.mark.parametrize("name", [name for name, recipe in RECIPES.items() if "cidr_netmask" in recipe.text])
def test_an_address_has_a_netmask_only_if_the_user_gives_one(name: str) -> None:
    recipe = RECIPES[name]
    assert "cidr_netmask" not in recipe.statements(recipe.values(given(recipe), ("n1", "n2")))
    assert " cidr_netmask=27 " in recipe.statements(recipe.values(given(recipe) | {"netmask": "27"}, ("n1", "n2")))


@pytest.mark.parametrize("preset", [["resource-stickiness"], list(META)])
def test_rsc_defaults_come_first(preset: list[str]) -> None:
    shell = Shell()
    shell.run("configure rsc_defaults " + " ".join(f"{name}=1" for name in preset))
    text = shell.run("script verify service id=x unit=y ip=192.0.2.9 --force").text
    assert [name for name in META if f"{name}=" not in text] == preset


def test_a_healthy_service_does_not_move_to_balance_the_load() -> None:
    other = "primitive a Dummy meta priority=1 resource-stickiness=1"
    assert homes(view("service", "active a on n1\nactive x-ip on n1\nactive x-unit on n1", more=other))["x-ip"] == "n1"


@pytest.mark.parametrize(("name", "server"), [("service", "x-unit"), ("web-server", "x-server"), ("haproxy", "x")])
def test_the_address_leaves_a_node_whose_url_fails_but_never_stops(name: str, server: str) -> None:
    assert not any("url" in one for one in homes(view(name)))
    state = f"active x-ip on n1\nactive {server} on n1\nactive x-url on n1\n"
    if name == "haproxy":
        state += "active x on n2\nactive x-url on n2\n"
    assert homes(view(name, state, url=URL))["x-ip"] == "n1"
    state += "failed x-url monitor on n1\n"
    assert homes(view(name, state, url=URL))["x-ip"] == "n2"
    assert homes(view(name, state + "failures x-url start on n2 count=INFINITY ago=9s", url=URL))["x-ip"] == "n1"


@pytest.mark.parametrize("name", RECIPES)
@pytest.mark.parametrize("preset", [(), ("resource-stickiness", "migration-threshold", "failure-timeout")])
def test_pacemaker_gets_no_defaults_that_it_would_ignore(name: str, preset: tuple[str, ...]) -> None:
    recipe = RECIPES[name]
    text = recipe.statements(recipe.values(given(recipe, ""), ("n1", "n2"), software="Pacemaker", preset=preset))
    assert "keep-trying" not in text
    assert "fence-hung-primary" not in text
    statements, mistakes = parse_text(text)
    usual, _ = parse_text(recipe.statements(recipe.values(given(recipe, ""), ("n1", "n2"))))
    assert (len(statements), list(mistakes)) == (len(usual), [])


@pytest.mark.parametrize("name", ["postgresql", "postgresql-pgsql", "galera", "redis"])
@pytest.mark.parametrize(
    ("options", "failure", "is_fenced"),
    [
        ("fencing=yes", "n1 expected=8 timeout=yes", True),
        ("fencing=yes", "n1 expected=8 rc=9", False),
        ("fencing=yes", "n2 interval=6s timeout=yes", False),
        ("fencing=yes", "n1 expected=8 timeout=yes\ndid x demote on n1", False),
        ("fencing=yes pacemaker=yes", "n1 expected=8 timeout=yes", False),
        ("fencing=no", "n1 expected=8 timeout=yes", False),
    ],
)
def test_only_a_hung_primary_is_fenced_at_once(name: str, options: str, failure: str, *, is_fenced: bool) -> None:
    seen = view(name, f"promoted x on n1\nactive x on n2\nfailed x monitor on {failure}", options=options)
    assert any(one.kind.value == "fence" for one in plan(seen).actions) == is_fenced


@pytest.mark.parametrize("name", ["postgresql", "postgresql-pgsql"])
@pytest.mark.parametrize(
    ("installed", "configured", "version"),
    [("17", "", "17"), ("15 17", "13 17", "17"), ("15 17", "15 17", UNKNOWN_VERSION), ("", "15", UNKNOWN_VERSION)],
)
def test_the_version_is_the_installed_one(
    tmp_path: Path, name: str, installed: str, configured: str, version: str
) -> None:
    for one in installed.split():
        (tmp_path / f"usr/lib/postgresql/{one}/bin/pg_ctl").mkdir(parents=True)
    for one in configured.split():
        (tmp_path / f"etc/postgresql/{one}/main/postgresql.conf").mkdir(parents=True)
    values = RECIPES[name].values({"ip": "192.0.2.9"}, (), postgresql=postgresql_versions(str(tmp_path)))
    assert values["datadir"] == f"/var/lib/postgresql/{version}/main"
