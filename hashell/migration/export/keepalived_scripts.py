"""Commands for keepalived.conf, and the lines that the resources of ocf:hashell:Vrrp become."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Final

from hashell.migration.export.services import Inventory, Member, Service
from hashell.migration.export.words import KEEPALIVED_WORD
from hashell.migration.keepalived.routers import GROUP
from hashell.migration.keepalived.scripts import NOTIFIES
from hashell.migration.notices import Messages
from hashelld.cib.document import Cib
from hashelld.model.constraint import Colocation, Location, Order
from hashelld.model.resource import Clone, Primitive


def quoted(command: str) -> str:
    """A command of the shell, as the word that keepalived reads twice and runs without a shell."""
    words = ["/bin/sh", "-c", command]
    with suppress(ValueError):
        plain = shlex.split(command)
        if plain and shlex.join(plain) == command and "=" not in plain[0]:
            words = plain
    inner = " ".join(word if re.fullmatch(r"[^\s'\"\\]+", word) else f"'{_escaped(word)}'" for word in words)
    return f'"{_HIDDEN.sub(_octal, inner)}"'


_HIDDEN: Final = re.compile(r'["\\\x00-\x1f\x7f]|\$(?=\{?_)')
"""Written as numbers: keepalived counts a quote also behind a backslash, and replaces its variables, like `$_PWD`."""


def _octal(found: re.Match[str]) -> str:
    return f"\\{ord(found[0]):03o}"


def _escaped(text: str) -> str:
    return text.replace("\\", "\\\\").replace("'", "\\'").replace("\n", "\\n")


def state_of(service: Service, cib: Cib, inventory: Inventory, messages: Messages) -> Primitive | None:
    """The resource of ocf:hashell:Vrrp that follows a service. It is taken, with its constraints."""
    ties = [one for one in cib.constraints if isinstance(one, Colocation) and one.with_resource == service.id]
    clones = [clone for one in ties if isinstance(clone := cib.find(one.resource or ""), Clone)]
    children = {clone.id: child for clone in clones if isinstance(child := cib.find(clone.child), Primitive)}
    found = {
        name: child for name, child in children.items() if str(inventory.member(child).agent) == "ocf:hashell:Vrrp"
    }
    if not found:
        return None
    name, state = next(iter(found.items()))
    places = [one for one in cib.constraints if isinstance(one, Location) and one.resource == service.id]
    if len(found) > 1 or inventory.member(state).params.get("type") == GROUP:
        messages.error(
            name, "the scripts of a sync group cannot be exported: delete their clones, and add them by hand"
        )
    if any(rule.score_attribute == f"{state.id}-points" for one in places for rule in one.rules):
        messages.error(
            name, "the weights that it adds up cannot be exported: delete it and its rule, and add them by hand"
        )
    inventory.take(state, *(clone for clone in clones if clone.id == name))
    inventory.take(*(one for one in places if one.id == f"{service.id}-held"))
    for one in cib.constraints:
        if (isinstance(one, Order) and name in {one.first, one.then}) or (
            isinstance(one, Colocation | Location) and one.resource == name
        ):
            inventory.take(one)
    return state


def check_state(state: Member, messages: Messages) -> None:
    """Refuse those parameters of a resource of ocf:hashell:Vrrp that cannot be written."""
    words = state.only(("user", *(f"{key}_user" for key in NOTIFIES)))
    words["preempt_delays"] = "".join(state.params.get("preempt_delays", "").split())
    KEEPALIVED_WORD.takes(state.id, words, messages)


def notify_lines(params: Mapping[str, str]) -> Iterator[str]:
    """The notify scripts of an instance."""
    for key in NOTIFIES:
        if key in params:
            user = params.get(f"{key}_user") or params.get("user") or ("" if "default_user" in params else "root")
            yield f"{key} {quoted(params[key])} {user.replace(':', ' ')}".rstrip()


def preempt_line(params: Mapping[str, str], node: str) -> str:
    """The line that makes a node wait before it takes over; empty if it does not."""
    delay = dict(item.partition("=")[::2] for item in params.get("preempt_delays", "").split()).get(node)
    return "nopreempt" if delay == "never" else f"preempt_delay {delay}" if delay else ""
