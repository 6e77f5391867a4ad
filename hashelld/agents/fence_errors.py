"""Finds the cause of a failure in the output of a fencing agent, which also has usage, warnings and log lines.

The library of fence-agents ends with one of a few messages, each for several causes. It tells more only with `verbose`,
which is never added: that writes passwords and session keys to the system's log.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashelld.model.agents.abilities import is_board
from hashelld.model.pattern import pattern


_LOGGED: Final = pattern(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d+ (?:([A-Z]+): )?|([A-Z]+):root:")
_HARMLESS_LEVELS: Final = frozenset({"DEBUG", "INFO", "WARNING"})
_NO_CAUSE: Final = pattern(
    r"(?i:usage:|options:\s*\Z|(please )?use '?-h'? for usage)"
    r"|(\S+:\d+: )?\w+Warning: "  # Of Python; the line of the source follows.
    r"|\s+(\S+ {2,}\S|--?[a-zA-Z])"  # A row in a table of options; fence_xvm prints one without a heading.
)
"""Begins a passage that goes on as long as the lines are indented."""
_VAGUE: Final = pattern(r"(Operation|validate-all) failed\s*\Z|Parse error: Ignoring ")

_NO_LOGIN: Final = "Unable to connect/login to fencing device"
_NO_STATE: Final = "Failed: Unable to obtain correct plug status or plug is not available"
_NOT_OFF: Final = "Failed: Timed out waiting to power OFF"
_NO_CONNECTION: Final = "Connection failed"
"""fence_pve logs this, and goes on as if the guest were on."""
_GENERAL: Final = frozenset({_NO_LOGIN, _NO_STATE, "Connection lost", "Connection timed out"})
_NOT_IN_ANSWER: Final = pattern(r"KeyError: ('[^-].*')")
"""The agent has taken an error for the data that it asked for. A key with a hyphen is one of its own options."""


def device_cause(agent_type: str, stdout: str, stderr: str) -> str:
    """Like `cause_in`, but a message that would mislead is replaced with what it can mean."""
    cause = cause_in(stdout, stderr)
    if has_waited_in_vain(stdout, stderr):
        return f"{unswitched(agent_type, cause)}, or it needs a longer power_timeout"
    if cause in _GENERAL:
        details = [text for text, is_error in _lines(stderr) if is_error and text not in _GENERAL]
        if details:
            return f"{cause}: {details[-1]}"
    if cause == _NO_STATE and is_board(agent_type):
        return "the board refuses the user or password, or does not answer"
    if missing := _NOT_IN_ANSWER.fullmatch(cause):
        guess = "refuse the user or password" if is_board(agent_type) else "refuse the login, or not know the plug"
        return f"the answer of the device lacks {missing[1]}: it may {guess}"
    return cause


def unswitched(agent_type: str, failure: str) -> str:
    """A failure after which the device says that the node is on, with its likely causes.

    The agent cannot tell them: most agents ignore the reply to a power command, and only watch the state.
    """
    lock = "" if is_board(agent_type) else ", or a backup may have locked the guest"
    return f"{failure}; the device answers, but does not switch (its user may lack the rights{lock})"


def has_waited_in_vain(stdout: str, stderr: str) -> bool:
    """Has the agent asked the device for the state until its own `power_timeout`, and was never told "off"?"""
    return cause_in(stdout, stderr) == _NOT_OFF and _NO_CONNECTION not in stderr


def may_hide_refusal(stdout: str, stderr: str) -> bool:
    """Does the agent complain of the state? fence_vmware_rest also does so if the power command is refused."""
    return cause_in(stdout, stderr) == _NO_STATE


def fails_at_login(agent_type: str, stdout: str, stderr: str) -> bool:
    """Has the agent got no further than the login? It may not even have reached the device."""
    cause = cause_in(stdout, stderr)
    has_no_data = cause == _NO_STATE or _NOT_IN_ANSWER.fullmatch(cause) is not None
    return cause == _NO_LOGIN or (has_no_data and is_board(agent_type))


def cause_in(stdout: str, stderr: str) -> str:
    """The last line that tells an error, by preference on standard error. Without one, the last remark, or nothing."""
    lines = [*_lines(stdout), *_lines(stderr)]
    errors = [text for text, is_error in lines if is_error]
    return errors[-1] if errors else lines[-1][0] if lines else ""


def _lines(output: str) -> Iterator[tuple[str, bool]]:
    """The lines that may be the cause, without time stamps, each with whether it tells an error."""
    is_skipped = False
    for line in filter(str.strip, output.splitlines()):
        logged = _LOGGED.match(line)
        text, level = (line[logged.end() :], logged[1] or logged[2]) if logged else (line, "")
        is_skipped = bool(_NO_CAUSE.match(text)) or (is_skipped and line[0].isspace())
        if text.strip() and not is_skipped:
            yield text.strip(), level not in _HARMLESS_LEVELS and not _VAGUE.match(text)
