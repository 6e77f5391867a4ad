"""What the parsers read correctly: the cases of the other tests, and the examples of the manual."""

from __future__ import annotations

import re
from pathlib import Path

import msgspec

from hashell.cluster.recipes.catalog import BUILT_IN
from hashell.grammar.registry import all_commands
from hashelld.agents import shims
from tests.shell.compat.pacemaker.forms import FORMS
from tests.shell.compat.pcs import walk as pcs
from tests.shell.compat.pcs.lines import typed
from tests.shell.compat.walk.examples import EXAMPLES
from tests.shell.compat.walk.walk import declaration_of
from tests.shell.lines import LINES


TESTS = Path(__file__).parents[1]
CASES = TESTS / "cases"
OF_THE_MACHINE = ("cluster", "tools", "demo", "web", "mon", "report", "metrics", "events", "pcs cluster", "crm_mon")
"""These commands work on the machine, or run until they are ended."""


class Sample(msgspec.Struct, frozen=True):
    """A text, and the file that has it if other files belong to it."""

    text: str
    path: Path | None = None


def given(*texts: str) -> list[Sample]:
    return [Sample(text) for text in texts]


def files(*patterns: str) -> list[Sample]:
    found = sorted(path for pattern in patterns for path in TESTS.glob(pattern) if path.is_file())
    return [Sample(path.read_text(encoding="utf-8"), path) for path in found if path.name != "words"]


def configurations() -> list[Sample]:
    """Those of the cases of the language and of the policy engine."""
    cases = [case for one in files("cases/lang/*.txt") for case in re.findall(r"(?ms)^== .*?\n(.*?)^----", one.text)]
    plans = [
        case for one in files("cases/plan/*.txt") for case in re.findall(r"(?m)^cluster.*\n((?:  .*\n)+)", one.text)
    ]
    return given(*cases * 4, *(re.sub(r"(?m)^  ", "", case) for case in plans))


def recipes() -> list[Sample]:
    return given(*(path.read_text(encoding="utf-8") for path in sorted(Path(BUILT_IN).glob("*.crm"))))


def _harmless(lines: list[str]) -> list[Sample]:
    return given(*(line for line in lines if not any(part.startswith(OF_THE_MACHINE) for part in line.split("\n"))))


def shell_lines() -> list[Sample]:
    """Lines of the shell, with the lines that prepare them."""
    examples = [example for command in all_commands() for example in command.examples]
    return _harmless([*("\n".join(lines).replace("{tmp}/", "") for lines in LINES.values()), *examples])


def pcs_lines() -> list[Sample]:
    cases = [line for name in ("constraints.txt", "others.txt", "resources.txt") for line in typed(name)]
    return _harmless([*cases, *(f"pcs {one.line(word)}" for one in pcs.EXAMPLES for word in ("", *one.tried))])


def tool_lines() -> list[Sample]:
    """Each command of each tool, alone and with each option that it reads."""
    lines = []
    for program, examples in EXAMPLES.items():
        known = declaration_of(program)
        for command, text in examples.lines.items():
            values = {name: examples.values.get(name, "1").split(" | ")[0] for name in known.commands[command].reads}
            options = [f"{known.shown(name)} {'' if name in known.flags else value}" for name, value in values.items()]
            lasts = [line.rpartition("; ")[2] for line in text.replace("$", program).split(" | ")]
            lines += [f"{line} {option}" for line in lasts for option in ("", *options)]
    return _harmless([line.removeprefix("CIB_file=t ") for line in lines])


def agents_lines() -> list[Sample]:
    lines = [*given(*(call.words for call in FORMS.values())), *tool_lines()]
    return [one for one in lines if one.text.split()[0] in shims.ASKED]


SBD_FILES = given("# The disks\nID=/dev/disk\nSBD_DEVICE=\"$ID/a;${ID}/b\"\nexport SBD_OPTS='-W -n web1' # name\n")
XPATHS = given(
    "/cib/configuration/resources//primitive[@id='web' or not(starts-with(@id, \"db\"))]/meta_attributes",
    "//nvpair[(@name='target-role' and @value!='Stopped') or contains(@id,'x')] | /cib/status//@uname",
    "//*[@id=web][@class]",
)
TIMES = given(
    *("10s", "1.5min", "2 h", "500", "P1Y2M3W4DT5H6M7S", "-inf", "+100", "2026-07-01 12:00:05 +02:00"),
    *("2026-182T12:00Z", "2026-W27-3", "20260701T120000", "12:00", "epoch"),
)
SETTINGS = given(
    "# Mine.\nediting = vi\npager = less -R\noutput = plain\nuser = admin\neditor = vi\nsocket = none.sock\n"
)
REQUESTS = given(
    '{"commands": ["resource stop web", "configure set web.port 81"], "if_version": ""}',
    '{"commands": ["configure location l web rule 100: (#uname eq node1 or date lt 2030-01-01) and defined a"]}',
    '{"commands": ["node standby node1 for 30min"]}',
)
