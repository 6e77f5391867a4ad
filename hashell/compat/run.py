"""Run one of the tools: its options, its answer, and the exit codes, which are Pacemaker's."""

from __future__ import annotations

import os
import sys
from importlib import import_module
from typing import Final

import msgspec

from hashell.views.redaction.clear_text import ALWAYS, is_clear
from hashell.views.redaction.streams import complain, say
from hashelld.agents.shims.options import Known, OptionsRefused, read_options
from hashelld.agents.shims.parse import about


OK: Final = 0
ERROR: Final = 1
USAGE: Final = 64
INVALID: Final = 78
NOT_CONNECTED: Final = 102
OLD: Final = 103
NOT_FOUND: Final = 105
EXISTS: Final = 108
TIMED_OUT: Final = 124


class Answer(msgspec.Struct, frozen=True):
    """The output and exit code of a tool."""

    out: str = ""
    err: str = ""
    code: int = OK


class ToolFailed(Exception):
    """The tool cannot do what it was asked for; the text says why, in Pacemaker's words where scripts look for them."""

    def __init__(self, code: int, text: str) -> None:
        super().__init__(text)
        self.code = code


class BadOptions(Exception):
    """The command line of a tool is wrong. `usage` is the tool's `USAGE`, if it has one."""

    def __init__(self, text: str, usage: object) -> None:
        super().__init__(text)
        self.usage = usage


def run_tool(module: str, function: str, cluster: object, words: tuple[str, ...]) -> Answer:
    """Load the module of one tool, read the words as its `OPTIONS`, and call its function with the cluster and them.

    Raises `BadOptions`, and what the tool raises.
    """
    tool = import_module(f"hashell.compat.{module}")
    try:
        options = read_options(words, tool.OPTIONS, is_agent=bool(os.environ.get("OCF_RESOURCE_INSTANCE")))
        if module.startswith("pacemaker.") and (told := about(module.rpartition(".")[2], tool.OPTIONS, options)):
            return Answer(told.out)
        answer: Answer = getattr(tool, function)(cluster, options)
    except OptionsRefused as refusal:
        raise BadOptions(str(refusal), getattr(tool, "USAGE", "")) from None
    return answer


def command_of(name: str, words: tuple[str, ...], known: Known) -> str:
    """The name of a tool with the long option that says what it does, such as `crm_resource --query-xml`."""
    try:
        command = read_options(words, known, is_agent=bool(os.environ.get("OCF_RESOURCE_INSTANCE"))).command
    except OptionsRefused:
        return name
    return f"{name} {known.shown(command)}" if command in known.commands and command else name


def complaint(name: str, reason: object, code: int) -> Answer:
    """The answer of a tool that has failed."""
    return Answer(err=f"{name}: {reason}\n", code=code)


def print_answer(answer: Answer, command: str = "") -> int:
    """Print an answer, and return its exit code. The name of the `command` decides whether secrets are printed."""
    say(answer.out, is_clear=is_clear(command, is_piped=not sys.stdout.isatty()), is_exact=command in ALWAYS)
    complain(answer.err)
    return answer.code
