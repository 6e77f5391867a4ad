"""No secret and no escape sequence leaves by any command, program, page, API route, metric, report, export or log.

The places come from the model's types and the channels from the product's tables, so a new one is tried, or fails here.
All tests share one cluster. Those that only read come first, while its history still has the marks.
"""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final, get_args

import pytest

from hashell.compat.crmsh.table import ROWS
from hashell.compat.pcs.table import rows
from hashell.compat.programs import PROGRAMS
from hashell.grammar.registry import Command, all_commands
from hashell.language.format import format_cib
from hashell.views.redaction.clear_text import ALWAYS, IN_PIPE
from hashelld.agents.shims import ASKED
from hashelld.cib.document import Cib
from hashelld.model.ids import NodeId
from hashelld.wire import client as wire
from hashelld.wire.access_tokens import RevokeToken, UseToken
from hashelld.wire.marks import Mark
from tests.e2e.leaks import commands, screens, served
from tests.e2e.leaks.judge import Judge
from tests.e2e.leaks.places import places_of
from tests.e2e.leaks.runner import Runner, runner
from tests.e2e.leaks.scene import LIMIT_S, Scene, scene
from tests.labs.loopback import ROOT
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.release, pytest.mark.slow]
APART: Final = {"mon", "web", "configure edit", "demo"}
"""The first two have tests of their own here. An editor gets the secrets, and a demo has a cluster of its own."""
COMMANDS: Final = {one.path: one for one in all_commands() if one.path not in APART}


@pytest.fixture(scope="module")
def cluster() -> Iterator[Scene]:
    with scene() as made:
        yield made


@pytest.fixture(scope="module")
def programs() -> Iterator[Runner]:
    with runner() as made:
        yield made


@pytest.fixture
def judge(cluster: Scene, programs: Runner) -> Judge:
    return Judge(cluster, programs)


def run_all(judge: Judge, program: str, chosen: Iterable[Command], *ways: str) -> None:
    for command in chosen:
        allowed = [way for way in ways if "--dry-run" in way or command.path not in commands.ONLY_DRY]
        lines = commands.lines_of(command)
        printed = [commands.run_command(judge, program, command, steps, way) for steps in lines for way in allowed]
        judge.must_succeed(f"{program} {command.path}", *printed)


def test_the_listed_channels_print_secrets(judge: Judge) -> None:
    for channel in sorted(ALWAYS | IN_PIPE):
        judge.begin()
        commands.ask_for_secrets(judge, channel)
    judge.conclude()
    assert {channel for channel, places in judge.clear.items() if places} == ALWAYS | IN_PIPE
    stored = judge.scene.marks.secrets_in(repr(judge.scene.cib))
    assert judge.clear["configure show"] >= stored > {"Recipient.params", "Alert.description", "Operation.meta"}


def test_commands_that_read(judge: Judge) -> None:
    run_all(judge, "hashell", (one for one in COMMANDS.values() if not one.changes), "terminal", "--json")
    run_all(judge, "hashell", (COMMANDS[name] for name in ("report", "simulate", "configure graph")), "")
    for line in ("resource param web set ", "node attribute node1 show ", "node status-attr node2 show ", "ra info "):
        judge.run("completion", ("hashell", "--complete", line))
    judge.run("web tokens", ("hashell", "web", "tokens"), is_terminal=True)
    judge.conclude()
    stored = judge.scene.marks.shown_in(format_cib(judge.scene.cib))
    assert judge.shown["configure show"] >= stored
    assert judge.shown["report"] >= stored | {"an agent's reason"}
    assert judge.shown["status"] >= {"an agent's reason"}
    assert judge.shown["node show"] >= {"a transient attribute of node2"}
    assert judge.shown["history log"] >= {"an old command"}
    assert judge.shown["ra info"] >= {"an agent's metadata"}
    assert judge.shown["cluster diff"] | judge.shown["configure validate-all"] >= {"an agent's reason"}


def test_pages_and_the_api(judge: Judge) -> None:
    assert served.routes_of_server() == served.ROUTES
    with served.server(judge, "web", "service") as browser:
        visit = served.Visit(judge, browser)
        visit.read_pages()
        visit.read_api()
        visit.read_events()
        visit.fill_forms()
        visit.act()
    judge.conclude()
    stored = judge.scene.marks.shown_in(format_cib(judge.scene.cib))
    assert judge.shown["/configuration"] & judge.shown["/api/v1/cib"] >= stored
    assert judge.shown["/"] & judge.shown["/api/v1/status"] & judge.shown["/live"] >= {"an agent's reason"}
    assert judge.shown["/history"] & judge.shown["/api/v1/history"] & judge.shown["/api/v1/events"] >= {
        "an old command"
    }
    assert judge.shown["/api/v1/preview"] >= {"the note in use"}


def test_the_exporter(judge: Judge) -> None:
    with served.server(judge, "metrics") as browser:
        wait_until(
            lambda: (
                "node_attributes" in (text := browser.get("/metrics").text)
                and not judge.search("/metrics", "/metrics", text)
            ),
            LIMIT_S,
            "the exporter reads the cluster",
        )
    judge.conclude()
    assert "a transient attribute of node2" in judge.shown["/metrics"]


def test_the_full_screen_the_prompt_and_its_history(judge: Judge) -> None:
    screens.look_at_the_full_screen(judge)
    history = screens.type_at_the_prompt(judge)
    judge.search("the history file", "the history file", history)
    judge.conclude()
    assert "version" in history
    assert judge.shown["the prompt"] >= {"an agent's reason", "Alert.description"}


def test_files_with_marks_where_no_text_is_allowed(judge: Judge) -> None:
    """The messages about them quote the file. A URL in such a place is no URL, so only the sequence is planted."""
    judge.begin()
    for place, found in judge.scene.planted.invalid.items():
        with suppress(KeyError, ValueError):
            judge.give(
                "wrong.crm",
                re.sub(f"https://me:{judge.scene.marks.secret(place)}@host/", "", format_cib(Cib((found,)))),
            )
            judge.run(
                "a refusal",
                ("hashell", "--cib", "planted.xml", "configure", "load", "update", "wrong.crm", "--dry-run"),
            )
    for name in ("planted.xml", "planted.crm"):
        for line in ("configure show", "configure show xml", "status full", "verify", "resource tree"):
            judge.run("a file", ("hashell", "--cib", name, *line.split()), is_terminal=True)
    judge.conclude()
    assert judge.shown["a refusal"] >= {"Agent.type", "Group.members"}
    assert judge.shown["a file"] >= {"Bundle.description", "StorageMapping.options"}


@pytest.fixture(scope="module")
def copied(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A tree with a copy of the shell."""
    root = tmp_path_factory.mktemp("leaky")
    shutil.copytree(ROOT / "hashell", root / "hashell", ignore=shutil.ignore_patterns("__pycache__"))
    return root


@pytest.mark.parametrize(
    ("value", "found"),
    [
        ("session.status().nodes", "secret of .*a transient attribute of node1"),
        ("*session.cib().find('x-plain').comments", "escape of Primitive.comments"),
    ],
    ids=("secret", "escape"),
)
def test_a_leak_that_is_put_in_is_found(cluster: Scene, copied: Path, value: str, found: str) -> None:
    """The command `status` of a copy of the product prints a raw value."""
    file, line = "hashell/commands/status.py", "    return report("
    text = (ROOT / file).read_text()
    assert line in text
    (copied / file).write_text(text.replace(line, f"    print({value})\n{line}", 1))
    with runner(copied, loaded=("hashell.commands.status",)) as leaky:
        judge = Judge(cluster, leaky)
        run_all(judge, "hashell", (COMMANDS["status"],), "terminal")
    with pytest.raises(AssertionError, match=f"status full' on a terminal: {found}"):
        judge.conclude()


def test_commands_that_change(judge: Judge) -> None:
    run_all(judge, "hashell", (one for one in COMMANDS.values() if one.changes), "--dry-run --json", "terminal")
    judge.conclude()
    assert judge.shown["a dry run"] >= {"the note in use"}
    assert judge.shown["cluster run"] >= {"the output of ssh"}


def test_crm(judge: Judge) -> None:
    """Its commands without a row are hashell's."""
    chosen = [COMMANDS[path] for path in ROWS if path in COMMANDS and path not in commands.ONLY_DRY]
    run_all(judge, "crm", chosen, "terminal")
    run_all(judge, "crm", (one for one in chosen if not one.changes), "")
    judge.conclude()
    assert judge.shown["node status-attr"] >= {"a transient attribute of node2"}


def test_pcs(judge: Judge) -> None:
    printed = {row.path: [] for row in rows() if row.function}
    for row, steps in commands.pcs_lines():
        printed[row.path] += commands.run_pcs(judge, row, steps)
    for path, found in printed.items():
        judge.must_succeed(f"pcs {path}", *found)
    judge.conclude()
    assert judge.shown["pcs config"] >= {"Primitive.params", "Recipient.value", "Properties.set"}


def test_programs(judge: Judge) -> None:
    for name in {*(one.name for one in PROGRAMS), *ASKED} & commands.EXAMPLES.keys():
        lines = commands.program_lines(name)
        judge.must_succeed(name, *(one for steps in lines for one in commands.run_in_both_ways(judge, steps)))
    judge.conclude()
    assert {one.name for one in PROGRAMS} - commands.EXAMPLES.keys() == {"crm", "pcs"}
    assert judge.shown["crm_mon"] >= {"an agent's reason", "a transient attribute of node2"}


def test_requests_logs_and_alerts(judge: Judge) -> None:
    """Each text of each request gets marks. The logs have all that the tests before this one did, too."""
    made, node = judge.scene, NodeId("node1")
    judge.begin()
    samples = (
        *(wire.MakeCommit(id="some", base=made.applied().version, edits=()), wire.AskCommit("some"), wire.GetLog()),
        *(wire.Cleanup(), wire.FenceNode(NodeId("node3")), wire.Acknowledge(()), wire.SetTicket(ticket="site")),
        *(wire.SetAttribute(node=node, name="other", value="1"), wire.AgentAsk(("crm_node",)), wire.ChangeQuorum()),
        *(wire.ForceStart(is_question=True), served.MakeToken(), UseToken(""), RevokeToken("")),
        wire.GetForecast(state="some", now_ms=0, edits=()),
        wire.RecordCommand("resource cleanup", str(Mark(step="some"))),
    )
    by_class = {type(one): one for one in samples}
    for place in places_of(wire.Request, made.marks):
        if place.owner in get_args(wire.Request):
            made.ask(place.change(by_class[place.owner]))
    made.await_log("an alert agent's output")
    alerts = made.folder / "running" / "alerts-node1"
    wait_until(lambda: "attribute_name=db_password" in alerts.read_text(), LIMIT_S, "an alert tells of a password")
    for line in ("history log", "events", "web tokens", "cluster ticket", "node fence-history"):
        judge.run("after the requests", ("hashell", *line.split()), is_terminal=True)
    for path in (made.daemon.log, made.daemon.folder / "sentences", alerts):
        judge.search(path.name, path.name, path.read_text(errors="replace"))
    judge.conclude()
    assert judge.shown["log"] >= {"an agent's reason", "an agent's errors", "a fence agent's output"}
    assert judge.shown["sentences"] >= {"an agent's reason"}
