"""A node reads what a service has printed: for whom, how many at once, and with which parameters."""

from __future__ import annotations

import pytest

from hashelld.core.effects import Reply, RunAgent, Urgency
from hashelld.core.events import AgentEnded, ClientAsked
from hashelld.model.ids import ResourceId
from hashelld.wire.client import GetLog, Refused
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
    assert [one.answer for one in effects if isinstance(one, Reply)] == [Refused("unreadable", "it took too long")]
    assert isinstance(ask(alone, "d"), RunAgent)


@pytest.mark.parametrize("name", ["../../etc/shadow", "a:../x", "n1"])
def test_only_a_configured_primitive_can_be_named(name: str):
    assert ask(cluster(more=PROGRAMS), name) == "unknown-resource"


def test_the_user_of_a_stopped_program_may_come_from_its_group():
    alone = cluster(more=f"{PROGRAMS}group g a params user=www\n")
    assert ask(alone, "a").environment["OCF_RESKEY_user"] == "www"
