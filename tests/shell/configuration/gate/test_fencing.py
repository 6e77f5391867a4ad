"""A change that would get a node fenced says so first, by whatever way it comes."""

from __future__ import annotations

from pathlib import Path
from typing import Final

import pytest
from msgspec.structs import replace

from hashell.client.shadow import FileShadows
from hashell.compat.crmsh.lines import run as run_crm
from hashell.compat.pacemaker.cluster import LiveCluster
from hashell.compat.pacemaker.run import answered
from hashell.errors import Refused
from hashell.planning import whatif
from hashell.session.options import Options
from hashell.web import actions
from hashelld.cib.view import ClusterView
from hashelld.model.ids import NodeId, ResourceId
from tests.shell.configuration.gate.steps import foreseen, prepared
from tests.shell.memory import WEB, Shell, TestAgents


FENCED: Final = WEB.replace("=false", "=true") + 'primitive f stonith:fence_x pcmk_host_list="node1 node2 node3"'
WARNING: Final = "node1 would be fenced: "
_ON: Final = ("configure property batch-limit=9", "configure save {tmp}/a.crm", "maintenance on")
_OFF: Final = "property maintenance-mode=false"
_TICKET: Final = "configure rsc_ticket t site: web loss-policy=fence"
WITHOUT_DAEMON: Final = (
    (*_ON, "maintenance off"),
    (*_ON, f"configure {_OFF}"),
    (*_ON, "configure", _OFF, "commit"),
    (*_ON, "configure rollback -2"),
    (*_ON, "configure revert -1"),
    (*_ON, "configure load replace {tmp}/a.crm"),
    (*_ON, "configure apply {tmp}/a.crm --prune"),
    (f"configure {_OFF}", *_ON, "apply {tmp}/a.crm"),
    (*_ON, "cib new s", "maintenance off", "cib commit"),
    (*_ON, "pcs property set maintenance-mode=false"),
    ("resource unmanage web apps f", "resource manage web"),
    ("configure property stonith-enabled=false", "configure property stonith-enabled=true"),
)
HEALTHY: Final = ((_TICKET,), ("pcs constraint ticket add site web loss-policy=fence",))


def stop_daemon(shell: Shell) -> Shell:
    first, *others = shell.client.views
    shell.client.views = (replace(first, online=False, unclean=True), *others)
    return shell


def in_maintenance() -> Shell:
    shell = Shell(FENCED)
    shell.run("maintenance on")
    return stop_daemon(shell)


@pytest.mark.gate
@pytest.mark.parametrize("answer", [None, False])
@pytest.mark.parametrize("lines", [*WITHOUT_DAEMON, *HEALTHY], ids=lambda lines: lines[-1])
def test_it_needs_a_confirmation_or_force(lines: tuple[str, ...], answer: bool | None, tmp_path: Path) -> None:
    shell = Shell(FENCED, answers=answer, shadows=FileShadows(tmp_path / "shadows"))
    line = prepared(shell, lines, tmp_path)
    serial = (shell if lines in HEALTHY else stop_daemon(shell)).client.serial
    with pytest.raises(Refused) as refusal:
        shell.run(line)
    (told,) = shell.questions or [str(refusal.value)]
    assert (told.startswith(WARNING), shell.client.serial) == (True, serial)
    if answer is None:
        shell.run(f"{line} --force")
        assert shell.client.serial > serial


def test_a_dry_run_warns_and_yes_confirms() -> None:
    shell = in_maintenance()
    assert foreseen(shell, "maintenance off --dry-run").warnings[0].startswith(WARNING)
    shell.run("maintenance off --yes")


def test_the_advised_start_of_the_daemon_loses_no_service() -> None:
    assert foreseen(in_maintenance(), "cluster start node1 --dry-run").nowhere == ()


def test_the_yes_to_a_procedure_does_not_confirm_it() -> None:
    shell = in_maintenance()
    with shell.session.in_procedure(), pytest.raises(Refused, match=WARNING):
        shell.run("maintenance off --yes")


@pytest.mark.parametrize(
    "lines",
    [
        ("cluster ticket grant site", _TICKET, "cluster ticket revoke site"),
        ("configure property no-quorum-policy=suicide", "cluster stop node2 node3"),
    ],
)
def test_a_command_that_asks_anyway_names_the_fencing(lines: tuple[str, ...], tmp_path: Path) -> None:
    shell = Shell(FENCED, answers=True)
    shell.run(prepared(shell, lines, tmp_path))
    (question,) = shell.questions
    assert question.startswith(WARNING)


@pytest.mark.parametrize(
    ("operation", "interval_ms", "text", "line"),
    [
        ("stop", 0, FENCED.replace("=true", "=false"), "configure property stonith-enabled=true"),
        ("monitor", 10_000, FENCED, "configure set web.monitor.on-fail fence"),
    ],
    ids=["stop", "monitor"],
)
def test_an_earlier_failure_counts(operation: str, interval_ms: int, text: str, line: str) -> None:
    shell = Shell(text)
    failure = whatif.Ended(ResourceId("web"), operation, interval_ms, NodeId("node1"), 1)
    shell.client.views = whatif.ended(ClusterView(cib=shell.client.cib, nodes=shell.client.views), failure).nodes
    with pytest.raises(Refused, match=f"{WARNING}{operation} of web failed"):
        shell.run(line)


def test_nobody_is_asked_about_a_fencing_that_is_due_anyway_or_does_not_come() -> None:
    in_maintenance().run("resource stop web")
    stop_daemon(Shell(FENCED)).run("resource stop apps")
    stop_daemon(Shell(f"{FENCED} meta target-role=Stopped")).run("resource start f")


@pytest.mark.parametrize("more", [(), ("resource stop apps",)])
def test_the_page_shows_it_and_the_api_refuses_it(more: tuple[str, ...]) -> None:
    client, agents = in_maintenance().client, TestAgents()
    question = actions.preview(client, ("maintenance off", *more), agents)
    assert sum(WARNING in one for one in question.warnings) == 1
    assert WARNING in str(actions.run(client, ("maintenance off", *more), agents=agents).error)
    assert actions.run(client, ("maintenance off --force", *more), agents=agents).version


def test_crm_refuses_it(capfd: pytest.CaptureFixture[str]) -> None:
    session = in_maintenance().session
    session.options = Options(tells_effects=False, is_script=True)
    assert not run_crm(session, f"configure {_OFF}")
    assert WARNING in capfd.readouterr().err


def test_cibadmin_needs_force() -> None:
    session = in_maintenance().session
    session.options = Options(force=True, is_force_given=False, yes=True, tells_effects=False)
    session.forget()
    words = ("--modify", "--xpath", "//nvpair[@name='maintenance-mode']", "-X", '<nvpair value="false"/>')
    assert WARNING in answered(LiveCluster(session), "cibadmin", words).err
    assert answered(LiveCluster(session), "cibadmin", (*words, "--force")).code == 0
