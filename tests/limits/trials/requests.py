"""The limits of transient attributes and access tokens."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

from hashelld.wire.access_tokens import MakeToken
from hashelld.wire.client import Refused, Request, SetAttribute, SetTicket
from tests.core.alone import N1, ROOT, Alone
from tests.limits.trial import trial


def asked(requests: Iterable[Request], node: Alone | None = None) -> str:
    node = node or Alone()
    answers = [node.ask(ROOT, request) for request in requests]
    assert None not in answers
    return "\n".join(one.text for one in answers if isinstance(one, Refused))


def attribute(name: str, length: int) -> SetAttribute:
    return SetAttribute(node=N1, name=name, value="x" * (length - len(name)))


@trial("hashelld.core.attributes.own.ATTRIBUTES_MAX", place="n1: ")
def attributes(amount: int, _folder: Path) -> str:
    return asked(attribute(f"a{at}", 10) for at in range(amount))


@trial("hashelld.core.attributes.own.ATTRIBUTE_LENGTH_MAX", place="attribute")
def attribute_length(amount: int, _folder: Path) -> str:
    return asked([attribute("a", amount)])


@trial("hashelld.core.attributes.own.ATTRIBUTES_BYTES_MAX", place="n1: ")
def attribute_bytes(amount: int, _folder: Path) -> str:
    """One of 32 nodes."""
    share = -(-amount // 32)
    node = Alone(absent=[f"n{at}" for at in range(2, 33)])
    return asked((attribute(f"a{at}", min(4_000, share - at)) for at in range(0, share, 4_000)), node)


@trial("hashelld.core.tickets.changes.TICKETS_MAX", place="tickets")
def tickets(amount: int, _folder: Path) -> str:
    return asked(SetTicket(ticket=f"site{at}", is_granted=True) for at in range(amount))


@trial("hashelld.core.tickets.changes.NAME_LENGTH_MAX", place="ticket")
def ticket_name(amount: int, _folder: Path) -> str:
    return asked([SetTicket(ticket="t" * amount, is_granted=True)])


@trial("hashelld.core.tickets.changes.ATTRIBUTES_LENGTH_MAX", place="ticket")
def ticket_attributes(amount: int, _folder: Path) -> str:
    return asked([SetTicket(ticket="site", attributes={"a": "x" * (amount - 1)})])


@trial("hashelld.core.clients.access_tokens.TOKENS_MAX", place="access tokens")
def tokens(amount: int, _folder: Path) -> str:
    return asked(MakeToken(user=f"user{at}") for at in range(amount))


@trial("hashelld.core.clients.access_tokens.OF_USER_MAX", place="anna")
def tokens_of_a_user(amount: int, _folder: Path) -> str:
    return asked([MakeToken(user="anna", purpose="backup")] * amount)


@trial("hashelld.core.clients.access_tokens.PURPOSE_LENGTH_MAX", place="purpose")
def purpose(amount: int, _folder: Path) -> str:
    return asked([MakeToken(purpose="x" * amount)])


@trial("hashelld.wire.access_tokens.VALID_MS_MAX", place="access token")
def validity(amount: int, _folder: Path) -> str:
    return asked([MakeToken(for_ms=amount)])
