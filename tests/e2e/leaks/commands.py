"""Runs every command of the product's tables, with the lines that other tests keep complete."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from typing import Final

from hashell.compat.pcs import run as pcs
from hashell.compat.pcs.line import parse
from hashell.compat.pcs.table import Row, find
from hashell.compat.run import command_of
from hashell.grammar.registry import Command, all_commands
from hashell.views.redaction.clear_text import ALWAYS, IN_PIPE
from tests.e2e.leaks.judge import Judge
from tests.e2e.leaks.runner import Printed
from tests.shell.compat.pcs.walk import listed
from tests.shell.compat.walk.examples import EXAMPLES
from tests.shell.compat.walk.scene import EVENTS
from tests.shell.compat.walk.walk import declaration_of
from tests.shell.lines import INIT, LINES


_EXPORT: Final = "cluster export {} {{tmp}}/out --dir {{tmp}}/etc"
AIMED: Final[dict[str, tuple[str | tuple[str, ...], ...]]] = {
    "status": ("status",),
    "configure show": ("configure show xml", "configure show x-alert"),
    "configure get-property": ("configure get-property db_password",),
    "configure diff": (("configure", "set web.password {secret}", "diff"),),
    "configure set": ("configure set web.password {secret}",),
    "configure primitive": ("configure primitive x ocf:test:Web params port=1 password={secret}",),
    "configure validate-all": ("configure validate-all failing",),
    "cib diff": (("cib new s", "configure set web.password {secret}", "cib diff"),),
    "resource param": ("resource param web show password", "resource param web set password {secret}"),
    "resource meta": ("resource meta web show db_password",),
    "resource secret": ("resource secret referring show",),
    "node attribute": ("node attribute node1 show db_password", "node attribute node1 set db_password {secret}"),
    "node status-attr": (
        *(f"node status-attr node2 show {name}" for name in ("db_password", "note")),
        "node status-attr node1 set other_password {secret}",
    ),
    "cluster health": ("cluster health --fencing", "cluster health --fencing --local"),
    "resource create": ("resource create y ocf:test:Web port=1 password={secret}",),
    "resource update": ("resource update web password={secret}",),
    "stonith create": ("stonith create g fence_test password={secret} --force",),
    "stonith update": ("stonith update power password={secret} --dry-run",),
    "stonith config": ("stonith config power",),
    "node power": ("node power node3 monitor power",),
    "history log": ("history log --limit 200",),
    "configure acl_group": ("configure acl_group guests reads",),
    "configure monitor": ("configure monitor cache 20s",),
    "configure graph": tuple(f"configure graph {{tmp}}/graph.{form}" for form in ("dot", "txt")),
    "configure load": ("configure load update {tmp}/more.crm",),
    "configure apply": ("configure apply {tmp}/more.crm --dry-run",),
    "apply": ("apply {tmp}/more.crm --dry-run",),
    "resource locate": ("resource locate web",),
    "history diff": ("history diff 1",),
    "cluster export": tuple((INIT, _EXPORT.format(kind)) for kind in ("keepalived", "heartbeat")),
    "ra validate": ("ra validate ocf:test:Web port=1 password={secret}",),
}
"""More lines, which aim at the marks."""
ONLY_DRY: Final = frozenset(
    {"configure erase", "resource secret", "node delete", "cluster remove", "cluster crash-test", "configure rsctest"}
    | {"script run", "pcs quorum update", "pcs cluster node delete", "pcs cluster node clear", "pcs cluster stop"}
)
"""They would end the scene, write outside of its folder, or start services of this machine."""
_FENCING: Final = ("node fence", "node clearstate", "stonith fence", "stonith confirm")
_ENDLESS: Final = frozenset({"follow", "announce", "watch", "show-secrets", "wait"})
"""Flags that are not tried."""
_OTHER_RESOURCES: Final = ("failing", "x-plain")
_NAMES: Final = {"n1": "node1", "n2": "node2", "n3": "node3", "rack": "db_password", "word": "password"} | {
    **dict.fromkeys(("told", "inner", "alpha"), "web"),
    "beta": "failing",
    "gamma": "db",
    "outer": "apps",
    "Teller": "Web",
}
"""What the examples of the programs name, in this scene."""
PROGRAM_LINES: Final = {
    "crm_mon": (
        *(f"$ -1 -r -f -o -A -L -c -m 3 -R --output-as={form}" for form in ("text", "xml", "html")),
        "$ -1 --include=all",
        "$ -X",
    ),
    "crm_attribute": ("$ -G -N node2 -l reboot -n note", "$ -n other_password -v {secret}"),
    "attrd_updater": ("$ -Q -A -n note", "$ -n other_password -U {secret}"),
    "crm_resource": (
        "$ -r web --set-parameter password --parameter-value {secret}",
        "$ -O -r failing",
        "$ -Y -r failing",
    ),
    "crm_shadow": tuple(
        f"$ -b -c x; CIB_shadow=x crm_attribute -n db_password -v {{secret}}; CIB_shadow=x $ --{name}"
        for name in ("display", "diff")
    ),
    "crm_diff": ("cibadmin -Q > old; $ -o {tmp}/old -n {tmp}/planted.xml",),
    "crm_ticket": ("$ --details", "$ --constraints"),
    "crm_rule": ("$ -c -r gone-rule",),
    "crm_simulate": ("$ -x {tmp}/planted.xml -s",),
    "crm_verify": ("$ -V -x {tmp}/planted.xml",),
}
_PCS_LINES: Final = {
    "stonith create new fence_test ip=0 [--group=devices] [--disabled] [--agent-validation]": (
        "stonith create new fence_test --force"
    ),
    "stonith confirm node3 [--force] [--yes]": "stonith confirm node3 --yes",
    "cluster cib old.tar.gz; cluster report old.tar.gz [--force] [--overwrite]": "cluster report new.tar.gz",
}
"""The lines of pcs that have to be others in this scene."""
_IN_SHADOW: Final = "crm_shadow -b -c x; CIB_shadow=x crm_attribute -n db_password -v {secret}; CIB_shadow=x crm_shadow"
_FOR_SECRETS: Final[dict[str, str | tuple[str, ...]]] = {
    **{name: LINES[name] for name in ("configure save", "cib export", "cluster export", "configure show")},
    "cluster backup": LINES["cluster backup"],
    **{name: AIMED[name][0] for name in ("configure diff", "cib diff")},
    **{
        name: f"hashell {AIMED[name][0]}"
        for name in ("resource param", "resource meta", "configure get-property", "node attribute", "node status-attr")
    },
    **{name: name for name in ("pcs cluster cib", "pcs config")},
    **{f"crm_resource {name}": f"crm_resource -r web {name}" for name in ("--query-xml", "--query-xml-raw")},
    **{f"crm_shadow {name}": f"{_IN_SHADOW} {name}" for name in ("--display", "--diff")},
    "crm_resource --get-parameter": "crm_resource -r web -g password",
    "cibadmin": "cibadmin -Q",
    "crm_diff": "cibadmin --empty > old; crm_diff -o {tmp}/old -n {tmp}/planted.xml",
    "crm_attribute": "crm_attribute -G -n db_password",
    "crm_master": "crm_master -r other -l reboot -v https://me:{secret}@host/; crm_master -G -r other -l reboot",
    "attrd_updater": "attrd_updater -Q -n db_password",
}
"""For each channel that the product lists, a line with which it prints a secret."""
_NOT_HERE: Final = re.compile(r"crm_mon -d|CIB_file=|cman_tool wait")
"""It starts a daemon, works on a file without marks, or waits for a lost quorum."""


def lines_of(command: Command) -> Iterator[tuple[str, ...]]:
    """The steps of each use of a command. One that only reads is also tried with each flag, and on other resources."""
    *before, last = LINES[command.path]
    last = last.replace("node2", "node3") if command.path in _FENCING else last
    yield (*before, last)
    yield from ((one,) if isinstance(one, str) else one for one in AIMED.get(command.path, ()))
    if not command.changes:
        flags = (option.name for option in command.options if option.kind.is_flag and option.name not in _ENDLESS)
        yield from ((*before, f"{last} --{name}") for name in flags)
        yield from ((*before, last.replace(" web", f" {name}")) for name in _OTHER_RESOURCES if " web" in last)


def run_command(judge: Judge, program: str, command: Command, steps: tuple[str, ...], way: str) -> Printed:
    """Run steps by `hashell` or `crm`. `way` has options for the last one, and `terminal`."""
    secret = judge.scene.marks.secret(f"a line of {command.path}")
    *before, last = (step.replace("{secret}", secret).replace("{tmp}", str(judge.folder)) for step in steps)
    options = [word for word in way.split() if word != "terminal"]
    judge.begin()
    while before and before[0].startswith(("cluster ", "cib export", "configure save")):
        path = " ".join(before[0].split()[:2])
        made = judge.run(path, ("hashell", "--json", *shlex.split(before.pop(0))))
        judge.give("token", "".join(re.findall(r'"token": ?"([^"]+)"', made.text)))
    words = [*shlex.split(last), *options]
    if before:
        judge.give("script", "\n".join((*before, shlex.join(words), "")))
        words = ["-f", "script"]
    channel = "a dry run" if "--dry-run" in options else command.path
    printed = judge.run(channel, (program, "--force", *words), is_terminal="terminal" in way)
    judge.scene.restore()
    return Printed(0, printed.text) if "ends with uncommitted changes" in printed.text else printed


def ask_for_secrets(judge: Judge, channel: str) -> None:
    """Run a line of a channel that the product lists, in a pipe."""
    line = _FOR_SECRETS[channel]
    if isinstance(line, str):
        run_program(judge, line.split("; "), channel, is_terminal=False)
    else:
        run_command(judge, "hashell", next(one for one in all_commands() if one.path == channel), line, "")


def pcs_lines() -> Iterator[tuple[Row, list[list[str]]]]:
    """The first line of each command; for those that read, also with each option that makes a difference."""
    seen = set()
    for line in listed("lines.txt"):
        *before, last = _PCS_LINES.get(line, re.sub(r"^\w+: | \[\S+\]", "", line)).split("; ")
        found = find(parse(tuple(last.split())).words)
        assert found is not None, line
        row, steps = found[0], [step.split() for step in before]
        if row.path not in seen:
            yield row, [*steps, last.split()]
        seen.add(row.path)
        if not _reads(row):
            continue
        for option in re.findall(r"\[(--full|--all|--output-format=json)\]", line):
            for form in ("json", "cmd") if option.endswith("json") else ("json",):
                yield (
                    row,
                    [*steps, [*last.replace(" web", "").replace(" power", "").split(), option.replace("json", form)]],
                )


def _reads(row: Row) -> bool:
    return row.function.startswith("reading.") or "--output-format" in row.carried_out


def run_pcs(judge: Judge, row: Row, steps: list[list[str]]) -> Iterator[Printed]:
    """A command that can work on a file does so first. It is run on the cluster unless it has changed the file."""
    channel = "pcs config" if row.function.startswith(pcs._CONFIGS) else f"pcs {row.path}"
    judge.begin()
    if "-f" in row.carried_out and not any("new.xml" in step for step in steps):
        printed = [judge.run(channel, ("pcs", "-f", "planted.xml", *step), is_terminal=True) for step in steps]
        yield printed[-1]
        if judge.is_changed("planted.xml") or len(steps) > 1:
            return
    for is_terminal in (True, False) if channel in IN_PIPE or "-f" not in row.carried_out else (True,):
        judge.begin()
        for step in steps[:-1]:
            judge.run("pcs cluster cib", ("pcs", *step))
        start = ("hashell", "--dry-run", "pcs") if channel in ONLY_DRY else ("pcs",)
        yield judge.run(channel, (*start, *steps[-1]), is_terminal=is_terminal)
        judge.scene.restore()


def program_lines(program: str) -> Iterator[list[str]]:
    """The steps of a line for each command of a program."""
    examples = (line.split(" | ")[0] for line in EXAMPLES[program].lines.values())
    for line in (*examples, *PROGRAM_LINES.get(program, ())):
        line = re.sub(r"\b\w+\b", lambda word: _NAMES.get(word[0], word[0]), line)
        line = line.replace("$", program).replace("{files}", "{tmp}")
        if not _NOT_HERE.search(line):
            yield [step for step in line.split("; ") if step not in EVENTS]


def run_in_both_ways(judge: Judge, steps: list[str]) -> Iterator[Printed]:
    """On a terminal and, unless it has changed the configuration, in a pipe."""
    before = judge.scene.applied().version
    yield run_program(judge, steps, is_terminal=True)
    if judge.scene.applied().version == before:
        yield run_program(judge, steps, is_terminal=False)


def run_program(judge: Judge, steps: list[str], known_as: str = "", *, is_terminal: bool) -> Printed:
    """The last step is run on a terminal or a pipe. The others prepare it, and may end in `> FILE`."""
    judge.begin()
    printed = Printed(0, "")
    for step in steps:
        line, _, file = step.replace("{secret}", judge.scene.marks.secret("a line of a program")).partition(" > ")
        if line.startswith("echo "):
            printed = Printed(0, line.removeprefix("echo "))
        else:
            words = shlex.split(line)
            variables = dict([words.pop(0).split("=")]) if "=" in words[0] else {}
            name = words[0]
            channel = known_as if known_as and step is steps[-1] else _channel_of(name, tuple(words[1:]))
            printed = judge.run(channel, words, is_terminal=is_terminal and step is steps[-1], **variables)
        if file:
            judge.give(file, printed.text)
    judge.scene.restore()
    return printed


def _channel_of(program: str, words: tuple[str, ...]) -> str:
    command = command_of(program, words, declaration_of(program))
    return command if command in ALWAYS | IN_PIPE else program
