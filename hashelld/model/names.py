"""Which names are valid: the one rule for commits, for other requests, and for the command lines that we build.

Names reach command lines, paths, environments, lines of input and XML. So none looks like an option, leaves its
folder or contains a control character. Within that, the rules are wide: they accept what Pacemaker's users have.
"""

from __future__ import annotations

from typing import Final

from hashelld.model.pattern import pattern


_PLAIN: Final = r"[A-Za-z0-9_][A-Za-z0-9_.@:+\\-]*"


class NameRule:
    """What the names of one kind look like. `what` and `advice` are for messages."""

    __slots__ = ("_pattern", "advice", "what")

    def __init__(self, what: str, expression: str, advice: str) -> None:
        self.what = what
        self.advice = advice
        self._pattern = pattern(rf"(?:{expression})\Z")

    def accepts(self, name: str) -> bool:
        """Is this a valid name of its kind?"""
        return name.isprintable() and self._pattern.match(name) is not None

    def flaw(self, name: str) -> str:
        """What is wrong with a name, and what to use; empty if it is valid."""
        return "" if self.accepts(name) else f"{name[:80]!r} is not a valid {self.what}: {self.advice}"


NODE: Final = NameRule("node name", r"[\w:][\w.:+-]*", "use letters, digits and _ . : + -, and no - or . at the start")
"""A host name or an address. ssh hands it to the shell of a ProxyCommand, so it has none of a shell's characters."""
DESTINATION: Final = NameRule(
    "destination for ssh",
    r"(?:ssh://)?(?:\w[\w.@\\-]*@)?[\w:\[][\w.:+%\[\]-]*",
    'use a node\'s name or address, or USER@NODE; configure delete "NAME" removes a node with such a name',
)
"""A node as the user may name it, or as an earlier release or Pacemaker has stored it."""
FILE: Final = NameRule("file name", _PLAIN, "use letters, digits and _ . @ : + -, and no - or . at the start")
"""The class or provider of an agent, a systemd unit, or the file of an agent that is about to run."""
PATH: Final = NameRule("name of an agent", rf"/?{_PLAIN}(?:/{_PLAIN})*", FILE.advice)
"""The type of an agent. Pacemaker also takes a path: `stonith:external/ipmi`, `lsb:/opt/app/init`."""
OPERATION: Final = NameRule("operation", r"\w[\w.-]*", "use letters, digits and _ . -, and no - or . at the start")
ATTRIBUTE: Final = NameRule("name", r"[^=-][^=]*", "use printable characters without =, and no - at the start")
"""A parameter, an attribute, a property or a ticket."""
DEVICE_PARAMETER: Final = NameRule(
    "parameter of a fencing agent", r"[A-Za-z0-9_][A-Za-z0-9_-]*", "use letters, digits, _ and -, and no - at the start"
)
"""It begins a line of the agent's input."""
XML: Final = NameRule("name in XML", r"[^\W\d][\w.:-]*", "use a letter or _, then letters, digits and _ . -")
"""What is written as the name of an element or an attribute."""
