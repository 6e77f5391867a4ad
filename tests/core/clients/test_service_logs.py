"""A node reads what a service has printed: for whom, how many at once, and with which parameters."""

from __future__ import annotations

import pytest

from hashelld.cib.edit import Delete
from hashelld.core.effects import KillAgent, Persist, Reply, RunAgent, Urgency
from hashelld.core.events import AgentEnded, ClientAsked, Persisted, Woken
from hashelld.model.ids import ResourceId
from hashelld.wire.client import GetCib, GetLog, MakeCommit, Refused
from tests.core.alone import ANNA, ROOT, Alone
from tests.core.clients.acl_rig import cluster


PROGRAMS = "".join(f"primitive {name} ocf:hashell:Process command=x meta target-role=Stopped\n" for name in "abcd")


def ask(alone: Alone, name: str) -> RunAgent | str:
    """The reader, which has not ended, or the code of the refusal."""
    request = GetLog(20, ResourceId(name), after=())
    effects = alone.node.step(alone.now, ClientAsked(client=b"root", ticket=1, author=ROOT, request=request))
    (effect,) = (one for one in effects if isinstance(one, RunAgent | Reply))
    return effect if isinstance(effect, RunAgent) else effect.answer.code


@pytest.mark.parametrize("role", ["read cib", "write ref:a read cib"])
def test_who_may_not_read_the_words_of_agents_may_not_read_this(role: str):
    answer = cluster(role, PROGRAMS).ask(ANNA, GetLog(20, ResourceId("a"), after=()))
    assert isinstance(answer, Refused)
    assert answer.code == "permission"


def test_few_read_at_once_and_after_all_agents():
    alone = cluster(more=PROGRAMS)
    first = ask(alone, "a")
    assert (first.urgency, first.resource) == (Urgency.LOGS, None)
    assert ask(alone, "a") == ask(alone, "a:1") == "busy"
    assert [type(ask(alone, name)) for name in "bcd"] == [RunAgent, RunAgent, str]
    effects = alone.node.step(alone.now, AgentEnded(run=first.run, rc=None, stderr="half a sec"))
    assert [one.answer for one in effects if isinstance(one, Reply)] == [Refused("invalid", "it took too long")]
    assert isinstance(ask(alone, "d"), RunAgent)


@pytest.mark.parametrize("name", ["../../etc/shadow", "a:../x", "n1"])
def test_only_a_configured_primitive_can_be_named(name: str):
    assert ask(cluster(more=PROGRAMS), name) == "unknown-resource"


def test_the_user_of_a_stopped_program_may_come_from_its_group():
    alone = cluster(more=f"{PROGRAMS}group g a params user=www\n")
    assert ask(alone, "a").environment["OCF_RESKEY_user"] == "www"


@pytest.mark.parametrize(
    "statements",
    [
        "primitive p ocf:hashell:Process params 2: rule #uname eq n1 user=www params 1: command=x user=root",
        "primitive p ocf:hashell:Process params rule #uname eq n1 user=www params rule #uname eq n2 user=root",
        "primitive p ocf:hashell:Process\ngroup g p params rule #uname eq n1 user=www",
    ],
)
def test_the_user_of_a_stopped_program_may_come_from_a_rule(statements: str):
    alone = cluster(more=f"{statements}\nrsc_defaults target-role=Stopped\n")
    assert ask(alone, "p").environment["OCF_RESKEY_user"] == "www"


def begin_stop(alone: Alone, name: str) -> list[RunAgent | KillAgent]:
    """Delete a resource that runs. Returns what is done to agents until its stop has begun."""
    commit = MakeCommit(id="m", base=alone.ask(ROOT, GetCib()).version, edits=(Delete(name),), force=True)
    events, found = [ClientAsked(b"root", 2, ROOT, commit), *[Woken()] * 20], []
    while events and not any(isinstance(one, RunAgent) for one in found):
        alone.now += 10
        effects = alone.node.step(alone.now, events.pop(0))
        events[:0] = [Persisted(one.token) for one in effects if isinstance(one, Persist)]
        found += [one for one in effects if isinstance(one, RunAgent | KillAgent)]
    return found


def test_no_logfile_is_open_during_a_stop_unless_its_program_runs():
    """The stop may be that of its file system."""
    logging = "ocf:x:A logfile=/srv/log"
    alone = cluster(more=f"{PROGRAMS}primitive on {logging}\nprimitive off {logging} meta target-role=Stopped\n")
    reader = ask(alone, "off")
    kill, stop = begin_stop(alone, "db")
    assert (kill, stop.operation) == (KillAgent(reader.run), "stop")
    effects = alone.node.step(alone.now, AgentEnded(run=reader.run, rc=None))
    assert [one.answer.code for one in effects if isinstance(one, Reply)] == ["busy"]
    assert [type(ask(alone, name)) for name in ("off", "on", "a")] == [str, RunAgent, RunAgent]
    alone.take(AgentEnded(run=stop.run, rc=0))
    assert isinstance(ask(alone, "off"), RunAgent)
