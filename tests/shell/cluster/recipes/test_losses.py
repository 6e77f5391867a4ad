"""With its defaults, no recipe sets up a service that loses acknowledged writes."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from hashell.cluster.recipes.catalog import BUILT_IN
from tests.shell.cluster.recipes.nodes import EACH, Nodes
from tests.shell.memory import Shell


def refusals(nodes: Nodes, name: str, about: str, *parameters: str) -> list[str]:
    """What the recipe's preconditions about something object to, with their advice."""
    recipe = (Path(BUILT_IN) / f"{name}.crm").read_text()
    blocks = re.findall(rf"(?m)^#: (?:needs|advises) .*{about}.*\n(?:#: else .*\n)*", recipe)
    lines = [line.removeprefix("#: ") for block in blocks for line in block.splitlines()]
    found = nodes.survey(*(f"{one}: x" for one in parameters), *lines, nodes=("node1",)).diagnostics()
    return [f"{one.message} {one.hint}" for one in found if one.is_objection]


@pytest.mark.parametrize(
    ("names", "more", "standbys", "is_refused"),
    [
        ("", "", 1, True),
        ("", "", 0, False),
        ("ANY 1 (*)", "", 1, False),
        ("a, b", "", 1, False),
        ("a, b", "", 2, True),
        ("any 1(a, b)", "", 2, True),
        ("FIRST 2 (a, b)", "", 2, False),
        ("2 (a, b)", "synchronous_commit = remote_apply", 1, False),
        ("*", "synchronous_commit = local", 1, True),
        ("*", "synchronous_commit = false", 1, True),
        ("*", "synchronous_commit = off", 0, False),
    ],
)
def test_postgresql_waits_for_the_standbys_that_the_cluster_counts_on(
    nodes: Nodes, names: str, more: str, standbys: int, *, is_refused: bool
) -> None:
    nodes.write({"postgresql.conf": f"synchronous_standby_names = '{names}'\n{more}"})
    found = refusals(nodes, "postgresql", "synchronous_", f"confdir={EACH}", f"sync-standbys={standbys}")
    assert ["sync-standbys=0" in one for one in found] == ([True] if is_refused else [])


@pytest.mark.parametrize(
    ("setting", "given", "is_refused"),
    [("", "yes", True), ("appendonly no", "yes", True), ("", "no", False), ("appendonly yes", "yes", False)],
)
def test_redis_keeps_a_log(nodes: Nodes, setting: str, given: str, *, is_refused: bool) -> None:
    nodes.write({"conf": setting})
    found = refusals(nodes, "redis", "appendonly", f"config={EACH}/conf", f"appendonly={given}")
    assert ["appendonly=no" in one for one in found] == ([True] if is_refused else [])


@pytest.mark.parametrize(
    ("device", "fstype", "is_refused"),
    [
        *((one, "ext4", True) for one in ("/dev/sdb", "UUID=1", "LABEL=a", "/dev/disk/by-path/ip-a:3260", "/a.img")),
        *(("/dev/sdb", one, True) for one in ("gfs2", "ocfs2", "fuseblk", "")),
        ("nas:/media", "ext4", False),
        ("//nas/media", "cifs", False),
        ("nas:media", "glusterfs", False),
        ("tmpfs", "tmpfs", False),
        ("/srv/a", "none", False),
    ],
)
def test_only_a_disk_needs_fencing(device: str, fstype: str, *, is_refused: bool) -> None:
    said = Shell().run(f"script run filesystem id=a directory=/a device={device} fstype={fstype} --force")
    assert any("fencing is disabled" in one for one in said.warnings) == is_refused
    assert [one.is_required for one in said.data["preconditions"][:1]] == ([True] if is_refused else [])
