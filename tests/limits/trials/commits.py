"""The limits of the configuration, of a commit, and of the messages that carry them."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import msgspec

from hashell.client.daemon import DaemonSocket
from hashell.errors import HashellError
from hashell.language.lower import read_cib
from hashelld.cib.document import Cib, Object
from hashelld.cib.edit import Put, apply
from hashelld.cib.verify.admission import inadmissible
from hashelld.cib.verify.environments import VARIABLE_BYTES
from hashelld.cib.verify.sizes import status_bytes
from hashelld.cib.xml.read import read_xml
from hashelld.cib.xml.write import write_xml
from hashelld.core.requests.sizes import oversize
from hashelld.model.ids import NO_INCARNATION, NO_VERSION
from hashelld.model.node import Node
from hashelld.model.resource import Agent, Primitive, Template
from hashelld.policy.state.meta import count_of
from hashelld.wire.client import PROTOCOL, Ask, Committed, Done, MakeCommit, Tell
from hashelld.wire.codec import ProtocolError, decode_ask, decode_envelope, encode_envelope, encode_tell
from hashelld.wire.peer import Envelope, Refusal
from tests.core.alone import ROOT, Alone
from tests.limits.trial import trial


DUMMY = Agent("ocf", "test", "Dummy")


def padded(make: Callable[[str], object], amount: int) -> object:
    """What `make` makes of a text so long that it has this many bytes in a message."""
    probe = 1 << 16
    return make("x" * (amount - len(msgspec.msgpack.encode(make("x" * probe))) + probe))


def large(text: str) -> Template:
    return Template(id="large", agent=DUMMY, description=text)


def admitted(*objects: Object) -> str:
    """What the DC says about a configuration."""
    return "\n".join(one.message for one in inadmissible(Cib(), Cib(objects)))


def objects_of(text: str) -> tuple[Object, ...]:
    cib, found = read_cib(text)
    assert not [one for one in found if one.is_error]
    return cib.objects


def committed(text: str) -> str:
    answer = Alone("property stonith-enabled=false").commit(ROOT, text)
    return "" if isinstance(answer, Committed) else answer.text


def read_again(text: str) -> str:
    cib, found = read_cib(text)
    if errors := [one for one in found if one.is_error]:
        return "\n".join(f"line {one.line}: {one.message} {one.hint}" for one in errors)
    assert len(read_xml(write_xml(cib)).objects) == len(cib.objects)
    return admitted(*cib.objects)


@trial("hashelld.cib.verify.sizes.CONFIGURATION_BYTES_MAX", place="large: ")
def configuration(amount: int, _folder: Path) -> str:
    return admitted(*padded(lambda text: Cib((large(text),)), amount).objects)


@trial("hashelld.wire.client.ASK_BYTES_MAX", place="commit")
def commit(amount: int, folder: Path) -> str:
    ask = padded(lambda text: Ask(PROTOCOL, 1, MakeCommit(id="c", base=NO_VERSION, edits=(Put(large(text)),))), amount)
    try:
        assert decode_ask(DaemonSocket(str(folder)).encoded(1, ask.request)) == ask
    except HashellError as refusal:
        return str(refusal)
    return ""


@trial("hashelld.core.requests.sizes.COMMIT_BYTES_PER_S_MAX", place="deadtime")
def commit_in_a_second(amount: int, _folder: Path) -> str:
    state = Alone().node.state
    state.settings = msgspec.structs.replace(state.settings, deadtime_ms=1_000)
    edits = padded(lambda text: (Put(large(text)),), amount)
    refused = oversize(state, MakeCommit(id="c", base=NO_VERSION, edits=edits))
    return "" if refused is None else refused.text


@trial("hashelld.cib.verify.sizes.INSTANCES_MAX", place="p0: ")
def instances(amount: int, _folder: Path) -> str:
    counts = [min(10_000, amount - before) for before in range(0, amount, 10_000)]
    lines = (f"primitive p{at} {DUMMY}\nclone c{at} p{at} meta clone-max={count}" for at, count in enumerate(counts))
    return admitted(*objects_of("\n".join(lines)))


@trial("hashelld.cib.resources.COPIES_MAX", place="reduced", is_refusal=False)
def copies(amount: int, _folder: Path) -> str:
    return "" if count_of({"clone-max": str(amount)}, "clone-max", default=1) == amount else "reduced"


@trial("hashelld.cib.verify.sizes.STATUS_BYTES_MAX", place="last: ")
def status(amount: int, _folder: Path) -> str:
    """Many equal resources, and one whose agent has a name as long as it takes."""
    many = (Node(id="n1"), *(Primitive(id=f"r{at:05}", agent=DUMMY) for at in range(30_000)))
    each = status_bytes(Cib(many[:2])).total()
    cib = Cib(many[: (amount - 1_000) // each + 1])

    def with_last(length: int) -> Cib:
        return apply(
            cib, (Put(Primitive(id="last", agent=Agent("ocf", "test", "/".join("x" * length)[:length] + "x"))),)
        )

    missing = amount - status_bytes(with_last(0)).total()
    return "\n".join(one.message for one in inadmissible(cib, with_last(missing)) if one.code == "too-large")


@trial("hashelld.model.ids.ID_LENGTH_MAX", place="line 2")
def id_length(amount: int, _folder: Path) -> str:
    return read_again(f"node n1\nprimitive {'x' * amount} {DUMMY}")


@trial("hashelld.model.rule.NESTING_MAX", place="line 3")
def rule_depth(amount: int, _folder: Path) -> str:
    """At the deepest place that XML has for a rule."""
    rule = f"rule {'( ' * amount}date spec hours=9-16{' )' * amount}"
    return read_again(f"clone c g\ngroup g p\nprimitive p {DUMMY} op monitor interval=1 op_params {rule} a=1")


@trial("hashelld.cib.verify.environments.VALUE_BYTES_MAX", place="p: text")
def value(amount: int, _folder: Path) -> str:
    return committed(f"primitive p {DUMMY} params text={'é' * 1_000}{'x' * (amount - 2_004)}")


@trial("hashelld.cib.verify.environments.ENVIRONMENT_BYTES_MAX", place="p: ")
def environment(amount: int, _folder: Path) -> str:
    """The values come from the resource, its template, its group, and the defaults."""
    share, rest = divmod(amount - 10 * (VARIABLE_BYTES + 2), 10)
    values = [f"v{at}={'x' * (share + (0 if at else rest))}" for at in range(10)]
    own, inherited = " ".join(values[:7]), values[7:]
    lines = (f"rsc_template t {DUMMY} params {inherited[0]}", f"group g p params {inherited[1]}")
    return committed("\n".join((f"primitive p @t params {own}", *lines, f"rsc_defaults {inherited[2]}")))


@trial("hashelld.cib.verify.environments.DEVICE_BYTES_MAX", place="f: ")
def device(amount: int, _folder: Path) -> str:
    """The map of hosts does not count: the agent does not get it."""
    hosts = ";".join(f"node{at}:{at}" for at in range(5_000))
    return committed(f"primitive f stonith:fence_x params pcmk_host_map='{hosts}' key={'x' * (amount - 5)}")


@trial("hashelld.wire.codec.ENVELOPE_BYTES_MAX", place="message")
def envelope(amount: int, _folder: Path) -> str:
    epoch = NO_VERSION.epoch
    sent = padded(
        lambda text: Envelope("c", "a", NO_INCARNATION, "b", NO_INCARNATION, epoch, 1, 1, Refusal(text)), amount
    )
    try:
        assert decode_envelope(encode_envelope(sent)) == sent
    except ProtocolError as refusal:
        return str(refusal)
    return ""


@trial("hashelld.wire.codec.TELL_BYTES_MAX", place="message")
def answer(amount: int, _folder: Path) -> str:
    try:
        encode_tell(padded(lambda text: Tell(PROTOCOL, 1, Done(text)), amount))
    except ProtocolError as refusal:
        return str(refusal)
    return ""
