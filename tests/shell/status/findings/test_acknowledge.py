"""`acknowledge`: what is over leaves the status on all nodes; what is going on never does."""

from __future__ import annotations

import json

import pytest
from msgspec.structs import replace

from hashell.errors import NoSuch
from hashell.outcomes import Checked, CheckState, Incidents, Message
from hashell.status.overview import report
from hashell.views.as_json import to_json
from hashell.web import actions
from hashell.web.pages.routes import page
from hashelld.core.lrm.crash_loops import PROVEN_MS
from hashelld.model.ids import NodeId
from hashelld.model.incident import FAILED, FENCING, Incident
from hashelld.wire.client import Fenced
from tests.shell.memory import NOON_MS, WATCHED, Shell
from tests.shell.status.findings.situations import Scene, after_a_split, fencing_fails, running_twice
from tests.web.pages.scene import ADMIN, Reader


def labels(scene: Scene) -> list[str]:
    return [one.label for one in report(scene.session).findings]


def said(scene: Scene, line: str) -> Message:
    outcome = scene.ask(line)
    assert isinstance(outcome, Message)
    return outcome


def verdict(scene: Scene, line: str = "check --ignore unsafe --ignore notice") -> CheckState:
    outcome = scene.ask(line)
    assert isinstance(outcome, Checked)
    return outcome.state


def test_a_double_run_is_not_ok_until_it_is_acknowledged_and_then_on_every_node() -> None:
    scene = after_a_split()
    assert verdict(scene) is CheckState.WARNING
    assert said(scene, "acknowledge double stack").text == "Acknowledged 1 double run."
    assert labels(scene).count("DOUBLE") == 3
    assert "EARLIER" in labels(scene)
    said(scene, "acknowledge")
    scene.wait()
    for name in scene.world.names:
        scene.viewer = name
        assert verdict(scene) is CheckState.OK
        assert "EARLIER" not in labels(scene)
    kept = scene.ask("history splits alpha")
    assert isinstance(kept, Incidents)
    assert kept.incidents


def test_a_dry_run_names_the_incidents_and_changes_nothing() -> None:
    scene = Scene().crash()
    answer = said(scene, "acknowledge alpha --dry-run")
    assert answer.text.startswith("This would acknowledge 1 failure and 1 outage:\n  alpha")
    assert [one["kind"] for one in json.loads(to_json(answer))["data"]["acknowledged"]] == ["outage", "failure"]
    assert labels(scene) == ["EARLIER"]
    assert said(scene, "acknowledge beta").text == "There is nothing to acknowledge."


def test_what_happens_again_is_shown_again() -> None:
    scene = Scene().crash()
    said(scene, "acknowledge")
    assert labels(scene) == []
    assert labels(scene.wait(PROVEN_MS).crash()) == ["EARLIER"]


@pytest.mark.gate
def test_what_is_going_on_stays() -> None:
    scene = Scene().breaks("alpha", "start").crash()
    before = [label for label in labels(scene) if label != "EARLIER"]
    said(scene, "acknowledge")
    answer = said(scene, "acknowledge outage alpha")
    assert answer.is_bad
    assert "This is not resolved, and remains in the status:\n  alpha does not work" in answer.text
    assert labels(scene) == before
    twice = running_twice()
    said(twice, "acknowledge")
    assert verdict(twice) is CheckState.CRITICAL


def test_a_failed_fencing_is_not_hidden_while_the_node_is_unclean() -> None:
    scene = fencing_fails()
    said(scene, "acknowledge")
    assert {"UNCLEAN", "FENCING"} <= set(labels(scene))


def test_a_failed_fencing_of_a_node_that_runs_is_critical_until_it_is_acknowledged() -> None:
    shell, target = Shell(WATCHED), NodeId("node3")
    failed = Fenced(target=target, operation="off", by=NodeId("node1"), device="pdu", ok=False, reason="no answer")
    incidents = (Incident(id="1", kind=FENCING, at_ms=NOON_MS - 9, ended_ms=NOON_MS, node=target, outcome=FAILED),)
    shell.client.incidents = incidents
    shell.client.status = replace(shell.client.status, fenced=(failed,), incidents=incidents)
    (found,) = report(shell.session).findings
    assert found.state is CheckState.CRITICAL
    assert shell.run(found.text.rpartition(": ")[2]).text == "Acknowledged 1 failed fencing."
    assert report(shell.session).findings == ()


def test_a_wrong_word_is_refused() -> None:
    with pytest.raises(NoSuch, match="'alpah' is not a resource, node or kind of incident; did you mean 'alpha'"):
        Scene().ask("acknowledge alpah")


def test_the_page_has_buttons_that_acknowledge() -> None:
    scene = after_a_split()
    commands = Reader("".join(page(scene.session, "/", {}, ADMIN).pieces.values())).commands
    assert {"acknowledge", "acknowledge double stack"} <= set(commands)
    assert not actions.preview(scene.session.client, ["acknowledge"]).refusal
    assert "DOUBLE" in labels(scene)
    assert actions.run(scene.session.client, ["acknowledge"], confirmed="").result.is_done
    assert "DOUBLE" not in labels(scene)
