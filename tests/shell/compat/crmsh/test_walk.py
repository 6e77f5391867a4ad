"""Every word that a command of the installed crmsh takes is refused, declared harmless, or changes the outcome."""

from __future__ import annotations

import json
import subprocess
from contextlib import suppress
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.compat.crmsh.arguments import read_arguments
from hashell.compat.crmsh.declared import Call, Row
from hashell.compat.crmsh.table import ROWS
from hashell.compat.crmsh.translation import move
from hashell.errors import Usage
from hashell.grammar.bind import resolve
from hashell.grammar.mistake import BadLine
from hashell.grammar.registry import LEVELS
from hashell.grammar.words import split
from tests.shell.compat.crmsh.walk import faults, outcome


SHADOW = ("cib new s", "configure set web.port 81", "cib use")
CHANGED = ("configure set web.port 81", "resource stop cache")
IDLE_HAS_RUN = ("configure location there idle inf: node3", "resource start idle")
PROMOTABLE = "configure ms spares spare --force"
STATEMENTS = {
    "acl_target": "eve reader",
    "alert": "mail /bin/true",
    "bundle": "box docker image=web",
    "clone": "spares spare",
    "colocation": "near 5: web spare",
    "fencing_topology": "node1: fence",
    "group": "more spare",
    "location": "there web 5: node3",
    "monitor": "spare 10s",
    "ms": "spares spare",
    "node": "node1 attributes rack=1",
    "op_defaults": "timeout=5",
    "order": "after Mandatory: web spare",
    "primitive": "more ocf:test:Dummy",
    "property": "batch-limit=5",
    "role": "reader read cib",
    "rsc_defaults": "priority=5",
    "rsc_template": "base ocf:test:Dummy",
    "rsc_ticket": "needs site: web",
    "tag": "all: web",
    "xml": """<primitive id="more" class="ocf" provider="test" type="Dummy"/>""",
}
"""The statements of the language. Their keywords have the tests of the language; here they get surplus words."""
USES: dict[str, tuple[str, ...]] = {
    **{f"configure {name}": (words,) for name, words in STATEMENTS.items()},
    "configure fencing_topology": ("configure primitive fence stonith:fence_test --force", "node1: fence"),
    "configure bundle": ("box docker image=web --force",),
    "configure acl_target": ("configure role reader read cib", "eve reader"),
    "configure ms": ("spares spare --force",),
    "cib commit": (*SHADOW, "s"),
    "cib delete": (*SHADOW, "s"),
    "cib diff": (*SHADOW[:2], ""),
    "cib import": ("more.crm",),
    "cib list": (*SHADOW, ""),
    "cib new": ("t",),
    "cib reset": (*SHADOW, "s"),
    "cib use": (*SHADOW, "s"),
    "cluster copy": ("more.crm",),
    "cluster diff": ("more.crm",),
    "cluster init": ("node1=127.0.0.1 node2=127.0.0.2 --own node1 --dir etc --dry-run",),
    "cluster join": ("--file more.crm --dir etc",),
    "cluster remove": ("node fence node3", "node3"),
    "cluster run": ("true",),
    "configure commit": ("configure", "primitive more ocf:test:Dummy", ""),
    "configure default-timeouts": ("cache",),
    "configure delete": ("spare",),
    "configure filter": ("cat",),
    "configure get_property": ("no-quorum-policy",),
    "configure graph": ("dot g.dot",),
    "configure load": ("update more.crm",),
    "configure modgroup": ("apps add spare",),
    "configure ptest": ("configure", "primitive more ocf:test:Dummy", ""),
    "configure rename": ("spare other",),
    "configure rsctest": ("spare --dry-run",),
    "configure save": ("all.out",),
    "configure set": ("web.port 81",),
    "configure validate-all": ("web",),
    **{
        f"history {name}": (*CHANGED, "")
        for name in ("events", "latest", "log", "peinputs", "transition", "transitions")
    },
    **{f"history {name}": (*CHANGED, "-1") for name in ("diff", "wdiff", "show")},
    "history exclude": ("history exclude monitor", ""),
    "maintenance off": ("maintenance on idle", ""),
    "history node": (*CHANGED, *IDLE_HAS_RUN, "node1"),
    "history resource": (*CHANGED, *IDLE_HAS_RUN, "web"),
    "maintenance action": ("web monitor",),
    "node attribute": ("node1 set rack 1",),
    "node clearstate": ("node3",),
    "node delete": ("node fence node3", "node3"),
    "node fence": ("node3",),
    "node online": ("node standby --all", ""),
    "node ready": ("node maintenance --all", ""),
    "node status-attr": ("node1 set rack 1",),
    "node utilization": ("node1 set cpu 1",),
    "options editor": ("vi",),
    "options output": ("plain",),
    "options pager": ("more",),
    "options set": ("theme default",),
    "options sort-elements": ("no",),
    "options wait": ("yes",),
    "ra info": ("Web",),
    "ra list": ("ocf",),
    "ra providers": ("Web",),
    "ra validate": ("Web port=1",),
    "report": ("--dry-run",),
    **{f"resource {name}": ("web",) for name in ("ban", "cleanup", "constraints", "locate", "maintenance", "refresh")},
    **{f"resource {name}": ("web",) for name in ("restart", "stop", "trace", "unmanage")},
    "resource clear": ("resource ban web node1", "web"),
    "resource demote": (PROMOTABLE, "spares"),
    "resource failcount": ("web show node1",),
    "resource manage": ("resource unmanage web idle", "web"),
    "resource meta": ("spare show owner",),
    "resource move": ("web node3",),
    "resource param": ("web set port 81",),
    "resource promote": (PROMOTABLE, "spares"),
    "resource secret": ("web stash port",),
    "resource start": ("spare",),
    "resource untrace": ("resource trace web", "web"),
    "resource utilization": ("web set cpu 1",),
    "script run": ("service id=www unit=nginx ip=10.0.0.9 --force",),
    "script show": ("virtual-ip",),
    "script verify": ("service id=www unit=nginx ip=10.0.0.9 --force",),
    "site ticket": ("grant site",),
}
"""For a command, the lines that prepare it, and its arguments. The others work without either."""
NEEDED = {
    "cib new": ("cib new t", "cib use", "t"),
    "configure commit": ("configure", "primitive more ocf:test:Dummy params unknown=1", ""),
    "configure delete": ("web",),
}
"""Second uses, which are refused without `force`."""
THE_SAME = {
    "--yes -y": "the walk agrees to all questions",
    "cluster remove --force -F": "nothing stands against the removal",
    "cluster wait_for_startup PT1H 7": "the cluster is up, within any time",
    "configure graph dot": "that is the default",
    "history node PT1H 7 surplus": "the history may name what is gone, but has nothing of these",
    "history resource PT1H 7 surplus": "the history may name what is gone, but has nothing of these",
    "resource maintenance on true": "that is the default",
    "resource move forever": "that is the default",
    "status inactive": "that is the default",
}
"""Words that are carried out, and why the outcome is the same as without them."""
NOT_OFFERED = (
    *("corosync", "cibstatus", "template", "assist", "configure schema", "configure user", "script json"),
    *(f"cluster {name}" for name in ("rename", "geo_init", "geo_join", "geo_init_arbitrator")),
    *(f"history {name}" for name in ("detail", "graph", "session", "setnodes")),
    *(f"options {name}" for name in ("colorscheme", "check_frequency", "check_mode", "skill_level")),
    *(f"options {name}" for name in ("manage_children", "add_quotes", "user")),
)
ALWAYS_REFUSED = {
    "cluster crash_test": "it takes other tests",
    "cluster join": "it needs the token of a cluster",
    "configure edit": "it needs a terminal",
}
"""Commands of which no line succeeds here, apart from those that are not offered."""


@pytest.fixture(scope="module")
def crmsh() -> dict:
    command = ["/usr/bin/python3", "-I", str(Path(__file__).with_name("original.py"))]
    return json.loads(subprocess.run(command, capture_output=True, text=True, timeout=300, check=True).stdout)


def lines_of(path: str, uses: dict[str, tuple[str, ...]] = USES) -> tuple[str, ...]:
    *before, arguments = uses.get(path) or uses.get(path.removeprefix("configure "), ("",))
    return (*before, f"{path} {arguments}".strip())


def faults_of(path: str, words: list[str], folder: Path) -> list[str]:
    """The faults of a command, without words that have a reason, or an effect where they are needed."""
    fine = {word for key in THE_SAME if key.startswith((f"{path} ", "-")) for word in key.removeprefix(path).split()}
    if path in NEEDED:
        *before, line = lines_of(path, NEEDED)
        assert not outcome([*before, line], folder).is_good, line
        fine |= {word for word in words if "force" in word and outcome([*before, f"{line} {word}"], folder).is_good}
    excused = tuple(f"'{word}' has no effect" for word in fine)
    return [fault for fault in faults(path, lines_of(path), words, folder) if not fault.endswith(excused)]


def is_offered(path: str) -> bool:
    return not any(f" {name} " in f" {path.replace('-', '_')} " for name in NOT_OFFERED)


@pytest.mark.release
@pytest.mark.needs("crm")
def test_every_command_with_every_word(crmsh: dict, tmp_path: Path):
    wrong, folder = [], tmp_path / "walk"
    assert len(crmsh["commands"]) > 150
    for path, command in crmsh["commands"].items():
        lines = lines_of(path)
        plain = outcome(lines, folder)
        if plain.is_good != (is_offered(path) and path not in ALWAYS_REFUSED):
            wrong.append(f"{lines[-1]}: {plain.printed}")
        if not is_offered(path) or (path.startswith("configure ") and path.count(" ") == 2):
            continue  # The levels inside `configure` are those of the top.
        words = [] if path.removeprefix("configure ") in STATEMENTS else command["words"]
        wrong += faults_of(path, words, folder)
        for alias in command["aliases"]:
            other = f"{path.rpartition(' ')[0]} {alias}{lines[-1].removeprefix(path)}"
            if outcome([*lines[:-1], other], folder).state != plain.state:
                wrong.append(f"{other}: differs from {path}")
    assert not wrong, "\n".join(wrong)


@pytest.mark.gate
@pytest.mark.needs("crm")
def test_every_option_of_the_program(crmsh: dict):
    harmless = {"-R", "--regression-tests", "-D", "--display"}
    values = {"-D": "plain", "--display": "plain", "-o": "core.wait=yes", "--opt": "core.wait=yes"}
    read = {"force", "wait", "no", "help", "version", "debug", "file", "shadow"}
    assert len(crmsh["options"]) > 20
    for option, takes_value in crmsh["options"].items():
        try:
            found = read_arguments([option, *([values.get(option, "x")] if takes_value else [])])
        except Usage as refusal:
            assert "is not offered" in str(refusal)  # noqa: PT017 - only some options are refused
        else:
            assert option in harmless or read & {*found.flags, *found.values}, option


UNREAD = {
    "a keyword": (
        replace(ROWS["resource move"], reads="force"),
        "resource move web node3 force: 'force' has no effect",
    ),
    "an argument": (
        replace(ROWS["resource move"], function=lambda session, call: move(session, Call(call.names[:2]))),
        "resource move web node3 PT1H: 'PT1H' has no effect",
    ),
}


@pytest.mark.parametrize("what", UNREAD)
def test_the_walk_finds_what_is_left_unread(what: str, tmp_path: Path):
    def found(row: Row) -> list[str]:
        path = "resource move"
        return list(faults(path, lines_of(path), ["force"], tmp_path / "walk", {path: row}))

    row, fault = UNREAD[what]
    assert found(ROWS["resource move"]) == []
    assert fault in found(row)


@pytest.mark.needs("crm")
def test_inside_a_level_no_word_of_crmsh_runs_a_command_of_another_level(crmsh: dict):
    strays = set()
    for path, command in crmsh["commands"].items():
        level, name, *below = path.split() if " " in path else ("", path)
        if level not in LEVELS:
            level, name, below = "", level, [name]
        for word in (name,) if below else (name, *command["aliases"]):
            with suppress(BadLine):
                found = resolve(word, split(word), level).command
                if found is not None and found.level != level:
                    strays.add((level, word))
    assert strays == {("configure", "simulate")}  # It plans for the draft, as in crmsh.
