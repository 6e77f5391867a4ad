"""Finds every form in which agents call Pacemaker's commands.

A form is the command with its options, sorted, without their values: `crm_attribute --name --query -N -l reboot`. Only
values that select where something is stored are kept. Variables that contain a command are followed to the lines that
use them (`CRM_ATTR="crm_attribute -N $NODENAME"`), and functions that pass their arguments on count as commands.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from pathlib import Path


TOOLS = (
    "cibadmin|crm_attribute|crm_diff|crm_failcount|crm_master|crm_mon|crm_node|crm_resource|crm_shadow|crm_simulate|"
    "crm_standby|crm_ticket|crm_verify|crmadmin|attrd_updater|stonith_admin|ha_logger|pacemakerd"
)
FUNCTIONS = "ocf_promotion_score|crm_mon_no_validation|crm_master_reboot"
_PATH = r"(?:\$\{?HA_SBIN_DIR\}?/|/usr/sbin/)?"
_CALL = re.compile(rf"(?<![\w./$=-])[\"']?{_PATH}({TOOLS}|{FUNCTIONS})(?![\w./=-])[\"']?(?P<rest>(?!\(\)).*)")
_COMMAND = re.compile(rf"^\s*(?:local\s+)?(\w+)=[\"']?({_PATH}(?:{TOOLS})\b[^\"'`\n]*)[\"']?\s*$", re.MULTILINE)
_INNER = re.compile(r"\$\((?:[^()]|\([^()]*\))*\)|`[^`]*`")
_TOLD = re.compile(
    r"^\s*(#|<|: )|ocf_log |ocf_exit_reason |logger\.|(have|check)_binary |which |\"// |Usage|ocf_is_decoy"
)
"""Comments, and lines that only mention a command."""
_DESCRIBED = re.compile(r"<(longdesc|shortdesc)\b.*?</\1>", re.DOTALL)
_KEPT = frozenset({"-l", "--lifetime", "-t", "--type", "-S", "-o", "--output-as"})
"""Options whose values are part of the form, if they are literal."""


def calls(files: Iterable[Path]) -> dict[str, str]:
    """The forms in these agents and libraries, each with the first place where it stands."""
    texts = {path: path.read_text(encoding="utf-8", errors="replace") for path in files}
    shared = {
        name: value
        for path, text in texts.items()
        if "lib" in path.parent.parts[-2:]
        for name, value in _COMMAND.findall(text)
    }
    found: dict[str, str] = {}
    for path, text in texts.items():
        for line, form in _calls_in(text, shared | dict(_COMMAND.findall(text))):
            found.setdefault(form, f"{path}:{line}")
    return found


def _calls_in(text: str, variables: dict[str, str]) -> Iterator[tuple[int, str]]:
    text = _DESCRIBED.sub(lambda found: "\n" * found[0].count("\n"), text)
    text = re.sub(r"\\\n", " \x1f", text)  # A command goes on in the next line.
    text = re.sub(r",\n\s*(?=[\"'a-z])", ", \x1f", text)
    number = 1
    for line in text.split("\n"):
        at, number = number, number + 1 + line.count("\x1f")
        if _TOLD.search(line) or _COMMAND.match(line):
            continue
        for name, value in variables.items():
            line = re.sub(rf"[\"']?\$(?:{name}\b|\{{{name}\}})[\"']?", lambda _, v=value: v, line)
        for match in _CALL.finditer(line):
            yield at, _form(match[1], match["rest"])


def _form(name: str, rest: str) -> str:
    """The command's own options: what follows a pipe, a bracket or a redirection belongs to something else."""
    rest = re.split(r"[|;)`>&]|\d>|\s\]", _INNER.sub("$", rest))[0]
    words = re.sub(r"[\"'\\,\x1f]", " ", rest).split()
    found = set()
    for at, word in enumerate(words):
        option, _, value = word.partition("=")
        if not re.match(r"--?[A-Za-z$]", option):
            continue
        value = value or (words[at + 1] if at + 1 < len(words) else "")
        found.add(f"{option} {value}" if option in _KEPT and re.match(r"[a-z_]+$", value) else option)
    return " ".join([name, *sorted(found)])
