"""What hashelld cannot run is never run, probed or fenced for, and everything that shows the cluster says why."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.compat.pacemaker.cluster import LiveCluster
from hashell.compat.pacemaker.run import answered
from hashell.editing.checks.ignored import beyond_hashelld
from hashell.errors import Failed, Refused
from hashell.run import run_line
from hashelld.cib.edit import Put
from hashelld.model.agents.unsupported import BUNDLE, CONNECTION, GUEST, Handling, Unsupported
from tests.build import configuration
from tests.sim.options.trial import REST_MS, WATCHED, Trial, web
from tests.sim.unsupported.rows import INSIDE, examples, force, session_on, told


pytestmark = pytest.mark.gate

MINUTE_MS = 60_000
REMOTE = "primitive it ocf:pacemaker:remote params server=192.0.2.9"
GFS2 = "primitive it Filesystem params device=/dev/a directory=/a fstype=gfs2"
BOX = "bundle box podman image=a network control-port=3121 primitive it"
EXAMPLES = [pytest.param(row, text, id="-".join(text.partition(" op ")[0].split())) for row, text in examples()]


def bringing(text: str, others: str = "") -> Trial:
    """A cluster in which `web` runs, and that has got this by force. The agent of `it` would fail in all it does."""
    trial = Trial(web(WATCHED))
    for node in trial.world.names:
        trial.agents(node).broken |= {("it", operation) for operation in ("start", "stop", "monitor")}
    trial.watch()
    force(trial, f"{text}\n{others}")
    return trial


@pytest.mark.release
@pytest.mark.parametrize(("row", "text"), EXAMPLES)
def test_every_row_is_harmless_and_explained(row: Unsupported, text: str) -> None:
    trial = Trial(web(WATCHED))
    trial.watch()
    if row.handling is Handling.REFUSED:
        with pytest.raises(Refused, match=row.reason):
            session_on(trial).commit(tuple(map(Put, configuration(text).objects)))
        force(trial, text)
    else:
        trial.configure(text)
    if row.is_never_run:
        for line in ("resource cleanup", "resource refresh", "resource cleanup it", "resource refresh it"):
            assert not told(trial, line).startswith("error"), line
    trial.world.run(MINUTE_MS if row is CONNECTION else REST_MS)

    assert (trial.fenced(), trial.changes("web"), trial.places("web")) == ([], "", "n2")
    is_called = any(call.resource != "web" for call in trial.calls)
    assert is_called == (not row.is_never_run and text.startswith("primitive") and "stonith:" not in text)
    for line in ("verify", "status", "cluster health", "check", "resource why it"):
        assert row.reason in told(trial, line), line
    assert row.text in answered(LiveCluster(session_on(trial)), "crm_mon", ("-1",)).out
    assert "OFFLINE" not in told(trial, "status")
    assert "Unknown" not in told(trial, "resource status")
    assert session_on(trial).status().phase == "idle"


@pytest.mark.parametrize("text", [GFS2, INSIDE], ids=["gfs2", "bundle"])
@pytest.mark.parametrize(
    "tie",
    [
        "order o Mandatory: it user",
        "colocation c inf: user it",
        "order o Mandatory: it:promote user:start",
        "order o Mandatory: ( it web ) user",
    ],
)
def test_what_depends_on_it_stays_stopped_for_that_reason(text: str, tie: str) -> None:
    trial = bringing(text, f"primitive user Dummy\n{tie}")
    assert (trial.places("user"), trial.places("web"), trial.fenced()) == ("", "n2", [])
    assert "hashelld cannot run" in told(trial, "resource why user")
    assert "user is not running: " in (answer := told(trial, "resource start user --wait"))
    assert "hashelld cannot run" in answer


def test_a_cloned_stack_for_gfs2_runs_nothing_but_what_comes_before_it() -> None:
    stack = """
        primitive disk Dummy
        primitive dlm ocf:pacemaker:controld op monitor interval=1s on-fail=fence
        primitive share Dummy
        group stack disk dlm it share
        clone stacks stack meta interleave=true notify=true
    """
    trial = Trial()
    trial.world.cloned.add("disk")
    force(trial, GFS2 + stack)
    assert (trial.places("disk"), trial.places("share"), trial.fenced()) == ("n1 n2 n3", "", [])
    assert not {"dlm", "it"} & {call.resource for call in trial.calls}
    assert "the lock manager DLM" in told(trial, "resource why stacks")


@pytest.mark.parametrize(
    "line", ["resource start it", "resource start it --wait", "resource restart it", "resource move it n1"]
)
@pytest.mark.parametrize("text", [REMOTE, INSIDE])
def test_it_cannot_be_started(text: str, line: str) -> None:
    trial = bringing(text)
    assert told(trial, line).startswith("error: it: hashelld cannot run")


@pytest.mark.parametrize("line", ["configure rsctest it", "maintenance action it monitor"])
def test_its_agent_is_not_run_by_hand(line: str) -> None:
    assert told(bringing(REMOTE), line).startswith(f"error: it: {CONNECTION.text}")


def test_a_commit_that_waits_does_not_end_well() -> None:
    with pytest.raises(Failed, match="dlm is not running: hashelld cannot run the lock manager"):
        run_line(session_on(Trial(), force=True), "configure primitive dlm ocf:pacemaker:controld --wait")


XML = '<primitive id="it" class="ocf" provider="pacemaker" type="remote"/>'


@pytest.mark.parametrize(
    "words", [("--create", "--scope", "resources"), ("--modify", "--allow-create", "-o", "resources")]
)
def test_cibadmin_needs_force_for_it(words: tuple[str, ...]) -> None:
    trial = Trial()
    line = (*words, "--xml-text", XML)
    refused = answered(LiveCluster(session_on(trial, force=True)), "cibadmin", line)
    assert (refused.code != 0, CONNECTION.reason in refused.err) == (True, True)
    assert session_on(trial).cib().find("it") is None
    forced = answered(LiveCluster(session_on(trial, force=True)), "cibadmin", (*line, "--force"))
    assert (forced.code, CONNECTION.reason in forced.err) == (0, True)
    assert session_on(trial).cib().find("it") is not None


def test_pcs_and_load_need_force_for_it(tmp_path: Path) -> None:
    trial, file = Trial(), tmp_path / "cib.xml"
    document = answered(LiveCluster(session_on(trial)), "cibadmin", ("--query",)).out
    file.write_text(document.replace("</resources>", f"{XML}</resources>"))
    for line in (
        f"pcs cluster cib-push {file}",
        f"configure load update {file}",
        f"configure load replace {file} --dry-run",
    ):
        answer = told(trial, line)
        assert (answer.startswith("error"), CONNECTION.reason in answer) == (True, True), answer
    assert session_on(trial).cib().find("it") is None
    assert CONNECTION.reason in told(trial, f"pcs cluster cib-push {file} --force")
    assert session_on(trial).cib().find("it") is not None


def test_a_preview_tells_the_reason() -> None:
    session = session_on(Trial(), force=True)
    for line in ("configure", "bundle it podman image=web"):
        run_line(session, line)
    planned = run_line(session, "preview").outcome
    assert [(one.resource, one.reason) for one in planned.transition.blocked] == [("it", BUNDLE.text)]
    assert planned.transition.actions == ()


def test_other_commits_are_taken_also_after_a_restart_and_it_can_be_stopped_and_deleted() -> None:
    trial = bringing(REMOTE)
    for host in trial.world.hosts.values():
        host.crash_daemon(restart_after_ms=100)
    trial.world.run(3 * REST_MS)
    trial.configure("primitive more Dummy")
    assert not told(trial, "resource stop it --wait").startswith("error")
    assert CONNECTION.reason not in told(trial, "status")
    trial.delete("it")
    assert (bool(trial.places("more")), trial.fenced()) == (True, [])
    assert "it" not in {call.resource for call in trial.calls}


def test_a_node_without_quorum_does_not_probe_it() -> None:
    trial = bringing(REMOTE)
    trial.configure("property stonith-enabled=false")
    trial.world.isolate("n3")
    trial.world.host("n3").crash_daemon(restart_after_ms=100)
    trial.world.run(MINUTE_MS // 2)
    assert {call.resource for call in trial.called("probe") if call.node == "n3"} == {"web"}


CHANGED = {
    "agent": ("primitive it Dummy", REMOTE),
    "parameter": (GFS2.replace("gfs2", "xfs"), GFS2),
    "bundle": ("primitive it Dummy", f"primitive it Dummy\n{BOX}"),
}


@pytest.mark.parametrize(("before", "after"), CHANGED.values(), ids=CHANGED)
def test_what_ran_with_another_definition_is_stopped_and_probed_when_it_gets_that_back(before: str, after: str) -> None:
    trial = Trial(f"{before}\nlocation home it 100: n3")
    trial.watch()
    force(trial, after)
    assert [(call.operation, call.node) for call in trial.calls] == [("stop", "n3")]
    if BOX in after:
        trial.delete("box")
    trial.configure(before)
    assert (trial.places("it"), trial.fenced()) == ("n3", [])


@pytest.mark.parametrize(("before", "after"), CHANGED.values(), ids=CHANGED)
def test_if_that_stop_fails_nobody_is_fenced_and_a_cleanup_tries_it_again(before: str, after: str) -> None:
    trial = Trial(f"{before}\nlocation home it 100: n3")
    trial.agents("n3").broken.add(("it", "stop"))
    force(trial, after)
    assert (trial.places("it"), trial.fenced()) == ("n3", [])
    assert "stop failed on n3" in told(trial, "resource why it")
    trial.agents("n3").broken.clear()
    told(trial, "resource cleanup it")
    trial.world.run(REST_MS)
    assert (trial.places("it"), trial.fenced()) == ("", [])


def test_a_guest_runs_and_nothing_inside_it() -> None:
    guest = "primitive vm VirtualDomain params config=/a.xml meta remote-node=guest"
    trial = Trial(f"{guest}\nprimitive app Dummy\nlocation in app rule -inf: #uname ne guest")
    assert (bool(trial.places("vm")), trial.places("app")) == (True, "")
    assert [one.hint for one in beyond_hashelld(session_on(trial).cib())] == [GUEST.advice]
    assert GUEST.advice in told(trial, "resource why vm")


def test_a_remote_node_without_a_daemon_is_harmless_and_explained() -> None:
    trial = bringing(REMOTE, "node it:remote")
    for host in trial.world.hosts.values():
        host.crash_daemon(restart_after_ms=100)
    trial.world.run(MINUTE_MS // 2)
    trial.configure("primitive more Dummy")
    assert (trial.fenced(), trial.changes("web"), bool(trial.places("more"))) == ([], "", True)
    for line in ("status", "cluster health", "check"):
        assert "cluster add --remote it" in told(trial, line), line
    assert "OFFLINE" not in told(trial, "status")
