"""The mark with which a shell says what command an entry of the log belongs to.

It is the end of a commit's id, because a new field would change the digests of stored entries. The daemon does not
check it, so no right depends on it.
"""

from typing import Final

import msgspec

from hashelld.model.pattern import pattern
from hashelld.wire.log import Change, Commit, Operation


AUTOMATIC: Final = "a"
"""An agent or the demo has run the command, not a person."""
LISTED: Final = "l"
"""`history log` may show this record of a command. A stored one without the flag may have a program's arguments."""
PROCEDURE: Final = "p"
"""The command also works on machines, so its commits are only a part of it."""
RELEASE: Final = "r"
"""The commit is meant to end the hold of a lost primary. The DC lets no other one do that."""
RESTART: Final = "s"
"""The commit is the stop of a restart. If the shell does not take it back, the DC does."""
UNFINISHED: Final = "u"
"""The undo still has to move resources back."""

_MARK: Final = pattern(r"\w*:(\w+):([0-9]{1,9}):([a-z]*):([0-9]{1,18}):([\w.@-]*)")


class Mark(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """What a shell says about one entry."""

    step: str
    """Random, and the same in all entries of one command."""
    number: int = 0
    """How many commits the command has made before."""
    flags: str = ""
    undoes: int = 0
    """The serial of the first entry of the command that this one takes back."""
    login: str = ""
    """The user who has called sudo."""

    def __str__(self) -> str:
        return f":{self.step}:{self.number}:{self.flags}:{self.undoes}:{self.login}"


def read_mark(text: str) -> Mark | None:
    """The mark at the end of an id; None if it has none, as from another program or in an old entry."""
    found = _MARK.fullmatch(text)
    return found and Mark(step=found[1], number=int(found[2]), flags=found[3], undoes=int(found[4]), login=found[5])


def mark_of(change: Change) -> Mark | None:
    """The mark of an entry. An operation has no id, so its mark stands in place of its author's command."""
    if isinstance(change, Commit):
        return read_mark(change.id)
    return read_mark(change.author.command) if isinstance(change, Operation) else None


def login_of(change: Change) -> str:
    """Who has called sudo to make an entry; empty if nobody has, or the entry has no mark."""
    mark = mark_of(change)
    return mark.login if mark else ""


def person_of(user: str, login: str) -> str:
    """Behind root stands the user who has called sudo. Nobody else can claim another name."""
    return login if user == "root" and login else user


def is_command_record(change: Change) -> bool:
    """Was the entry made by `RecordCommand`? It changes nothing, and only `undo` and `history log` read it."""
    return isinstance(change, Operation) and mark_of(change) is not None
