"""What the options and words of pcs do to a running cluster."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.errors import Failed, Refused, Unreachable
from hashell.outcomes import Listing, Planned
from hashell.status.overview import active_nodes
from hashelld.cib.edit import Delete
from hashelld.cib.moves import moves_of
from hashelld.model.rule import DateTest
from hashelld.policy.dates import parse_date
from hashelld.wire import client as wire
from tests.shell.cluster.frames import values_in
from tests.shell.compat.pcs.walk import Example
from tests.shell.memory import NOON_MS, WEB, MemoryClient, Shell


NEEDED = f"{WEB}order after Mandatory: web apps"
PREFERRED = f"{WEB}primitive base ocf:test:Dummy\nlocation there base inf: node3\ncolocation near 1000: web base"
DAY_MS = 86_400_000


def commits(shell: Shell) -> list[wire.MakeCommit]:
    return [one for one in shell.client.asked if isinstance(one, wire.MakeCommit)]


def test_a_simulated_stop_is_only_shown():
    shell = Shell(NEEDED)
    planned, brief = (shell.run(f"pcs resource disable web --simulate{more}") for more in ("", " --brief"))
    assert isinstance(planned, Planned)
    assert {(one.verb, one.resource) for one in planned.changes} == {("stop", one) for one in ("web", "cache", "queue")}
    assert isinstance(brief, Listing)
    assert brief.text == "cache\nqueue"
    assert not commits(shell)


@pytest.mark.parametrize(
    ("text", "line", "others"),
    [
        (NEEDED, "disable web --safe", "'cache', 'queue'"),
        (NEEDED, "safe-disable web --no-strict", "'cache', 'queue'"),
        (NEEDED, "safe-disable cache", "'queue'"),
        (PREFERRED, "safe-disable base", "'web'"),
    ],
)
def test_a_safe_stop_is_refused_if_it_affects_others(text: str, line: str, others: str):
    shell = Shell(text)
    with pytest.raises(Refused, match=f"would have an effect on these resources: {others}\n"):
        shell.run(f"pcs resource {line}")
    assert not commits(shell)


@pytest.mark.parametrize(
    ("text", "line", "stopped"),
    [
        (NEEDED, "disable apps --safe", "apps"),
        (NEEDED, "safe-disable web apps", "web"),
        (NEEDED, "safe-disable web --force", "web"),
        (PREFERRED, "safe-disable base --no-strict", "base"),
    ],
)
def test_a_safe_stop_is_carried_out_otherwise(text: str, line: str, stopped: str):
    shell = Shell(text)
    shell.run(f"pcs resource {line}")
    assert not active_nodes(shell.session, stopped)


@pytest.mark.parametrize(
    ("before", "line", "told"),
    [
        ("resource unmanage web", "disable web", "'web' is running on node1"),
        ("resource stop apps", "enable cache", "'cache' is running nowhere"),
        ("resource stop web", "enable apps", "cache is not running"),
    ],
)
def test_wait_fails_if_the_result_is_not_reached(before: str, line: str, told: str):
    shell = Shell(NEEDED)
    shell.run(before)
    for _ in range(2):  # The second time, there is nothing to commit.
        with pytest.raises(Failed, match=told):
            shell.run(f"pcs resource {line} --wait")


def test_a_move_without_a_node_leaves_no_ban():
    shell = Shell()
    before = active_nodes(shell.session, "apps")
    shell.run("pcs resource move apps")
    assert active_nodes(shell.session, "apps") not in (before, ())
    assert not moves_of(shell.client.cib)


@pytest.mark.parametrize(
    ("more", "line", "told"),
    [
        ("location never web -inf: node2", "web node2", "Unable to move"),
        ("location a web -inf: node2\nlocation b web -inf: node3", "web", "Unable to move"),
        ("colocation beside inf: apps web", "web node2 --strict", "affects resources: 'cache', 'queue'"),
        ("", "web node2 --strict", "will stay on the same node"),
    ],
)
def test_a_move_that_would_go_wrong_is_refused(more: str, line: str, told: str):
    shell = Shell(WEB + more)
    with pytest.raises(Refused, match=told):
        shell.run(f"pcs resource move {line}")
    assert not commits(shell)


@pytest.mark.parametrize(
    ("lifetime", "span_ms"),
    [("PT5M", 300_000), ("T5M", 300_000), ("5min", 300_000), ("1M", 31 * DAY_MS), ("P1Y1W", 372 * DAY_MS)],
)
def test_lifetimes_are_those_of_iso_8601(lifetime: str, span_ms: int, tmp_path: Path):
    for role in ("", " --promoted"):
        (ban,) = moves_of(Example(f"resource ban dbs node2 lifetime={lifetime}{role}").run(tmp_path).cib)
        ends = [parse_date(one.end or "") for one in ban.rules[0].conditions if isinstance(one, DateTest)]
        assert ends == [NOON_MS + span_ms]


def test_only_what_has_expired_is_cleared():
    shell = Shell()
    shell.run("pcs resource ban web node2 lifetime=PT1H")
    shell.run("pcs resource ban web node3 lifetime=PT3H")
    shell.client.status = replace(shell.client.status, wall_ms=NOON_MS + 7_200_000)
    shell.run("pcs resource clear web --expired")
    assert [one.id for one in moves_of(shell.client.cib)] == ["cli-ban-web-on-node3"]


@pytest.mark.parametrize(("option", "steps"), [("", [False, True]), (" --force", [True]), (" --no-stop", [True])])
def test_a_resource_is_stopped_before_it_is_deleted(option: str, steps: list[bool]):
    shell = Shell()
    shell.run(f"pcs resource delete apps{option}")
    assert [Delete("apps") in one.edits for one in commits(shell)] == steps


@pytest.mark.parametrize(
    ("words", "asked"),
    [
        ("cache", [("apps", None)]),
        ("cache --strict", [("cache", None)]),
        ("node=node2", [(None, "node2")]),
        ("operation=monitor interval=10s", [("cache", "node1"), ("plug", "node1")]),
        ("cache operation=start", []),
    ],
)
def test_a_cleanup_is_for_what_the_line_names(words: str, asked: list[tuple[str, str]], tmp_path: Path):
    result = Example(f"resource cleanup {words}").run(tmp_path)
    assert (result.error, result.deeds) == ("", tuple(wire.Cleanup(*one) for one in asked))


def test_nodes_that_are_online_are_not_started():
    shell = Shell()
    shell.run("pcs cluster start --all --wait=300")
    assert not shell.programs.ran


def test_a_node_is_started_while_no_daemon_answers():
    class Silent(MemoryClient):
        def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
            raise Unreachable("no daemon")

    shell = Shell()
    shell.session.talk_to(Silent())
    shell.run("pcs cluster start node2")
    node, script, frame = shell.programs.scripts[-1]
    assert (node, script, values_in(frame)["verbs"]) == ("node2", "service", "start")
