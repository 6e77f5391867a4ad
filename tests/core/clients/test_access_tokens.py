"""Access tokens: who gets one, what it is good for, and when it ends."""

from __future__ import annotations

import pytest

from hashelld.core.clients.access_tokens import LINK_MS, OF_USER_MAX, REFUSED_NOTED_EVERY_MS
from hashelld.core.effects import Reply, Send, SignIn, Stored
from hashelld.core.events import ClientAsked
from hashelld.core.node import Node
from hashelld.core.settings import Settings
from hashelld.model.ids import Incarnation, Millis, NodeId
from hashelld.wire.access_tokens import (
    HOUR_MS,
    SESSION_MS,
    AccessToken,
    ListTokens,
    MakeToken,
    RevokeToken,
    TokenIs,
    TokensAre,
    UseToken,
)
from hashelld.wire.client import (
    Answer,
    Changed,
    Cleanup,
    Done,
    GetCib,
    GetStatus,
    Refused,
    Request,
    StatusIs,
    Subscribe,
)
from hashelld.wire.log import Author, Electorate
from tests.core.alone import ANNA, EVE, N1, ROOT, Alone


WEB = Author(user="hashell-web", uid=1_100, node=N1, pid=20)
"""The user of the web service: neither root nor in the group haclient."""


def made(answer: Answer | None) -> TokenIs:
    assert isinstance(answer, TokenIs)
    return answer


def code_of(answer: Answer | None) -> str:
    assert isinstance(answer, Refused)
    return answer.code


def present(alone: Alone, token: str) -> TokenIs | None:
    """Present a token on the connection of the web service; None if it was refused."""
    before = len(alone.sign_ins)
    answer = alone.ask(WEB, UseToken(token))
    if len(alone.sign_ins) == before:
        assert code_of(answer) == "token"
        return None
    return alone.sign_ins[-1].answer


def ask_later(alone: Alone, later_ms: Millis, author: Author, request: Request) -> Answer | None:
    alone.now += later_ms
    return alone.ask(author, request)


def users(answer: Answer | None) -> list[str]:
    assert isinstance(answer, TokensAre)
    return [one.user for one in answer.tokens]


def test_a_connection_that_presents_a_token_belongs_to_its_owner() -> None:
    alone = Alone()
    token = made(alone.ask(ANNA, MakeToken()))
    signed_in = present(alone, token.token)
    assert signed_in == TokenIs(token.about)
    assert (token.about.user, token.about.ends_ms) == ("anna", alone.now + SESSION_MS)
    assert alone.noted("token.used")[0]["owner"] == "anna"
    assert isinstance(alone.ask(WEB, GetStatus()), StatusIs)


def test_only_a_hash_of_the_token_is_stored_and_it_outlives_a_restart() -> None:
    alone = Alone()
    token = made(alone.ask(ANNA, MakeToken())).token
    assert len(token) == 64
    assert token not in repr(alone.tokens)
    restarted = Alone(tokens=alone.tokens)
    assert present(restarted, token) is not None
    assert present(Alone(), token) is None


def test_a_token_ends_and_its_connections_with_it() -> None:
    alone = Alone()
    token = made(alone.ask(ANNA, MakeToken(for_ms=HOUR_MS))).token
    assert present(alone, token) is not None
    assert isinstance(ask_later(alone, HOUR_MS - 1, WEB, GetStatus()), StatusIs)
    assert code_of(ask_later(alone, 1, WEB, GetStatus())) == "token"
    alone.gone(WEB)
    assert present(alone, token) is None
    assert alone.noted("token.refused")[0]["user"] == "hashell-web"
    assert users(alone.ask(ROOT, ListTokens())) == []
    assert alone.tokens == {}


def test_refusals_are_counted_in_the_log_not_listed() -> None:
    alone = Alone()
    for _ in range(5):
        assert present(alone, "wrong") is None
    alone.now += REFUSED_NOTED_EVERY_MS
    assert present(alone, "wrong") is None
    assert [fields["times"] for fields in alone.noted("token.refused")] == [1, 5]


def test_a_revoked_token_ends_its_connections() -> None:
    alone = Alone()
    token = made(alone.ask(ANNA, MakeToken(purpose="backup")))
    assert present(alone, token.token) is not None
    assert code_of(alone.ask(EVE, RevokeToken(token.about.id))) == "invalid"
    subscribed = alone.ask(EVE, Subscribe())
    assert isinstance(alone.ask(ANNA, RevokeToken(token.about.id)), Done)
    assert alone.answers(EVE, alone.newest - 1) == [subscribed, Changed("status")]
    assert code_of(alone.ask(WEB, Cleanup())) == "token"
    assert alone.tokens == {}


def test_users_see_and_revoke_their_own_tokens_and_root_sees_all() -> None:
    alone = Alone()
    first = made(alone.ask(ANNA, MakeToken()))
    alone.ask(EVE, MakeToken())
    assert users(alone.ask(ANNA, ListTokens())) == ["anna"]
    assert users(alone.ask(ROOT, ListTokens())) == ["anna", "eve"]
    assert isinstance(alone.ask(ROOT, RevokeToken(first.about.id)), Done)
    assert users(alone.ask(ROOT, ListTokens())) == ["eve"]


def test_only_root_makes_tokens_for_others() -> None:
    alone = Alone()
    assert made(alone.ask(ROOT, MakeToken(user="anna"))).about.user == "anna"
    assert made(alone.ask(ANNA, MakeToken(user="anna"))).about.user == "anna"
    trusted = Author(user="hacluster", uid=90, node=N1, is_trusted=True)
    assert code_of(alone.ask(ANNA, MakeToken(user="root"))) == "permission"
    assert code_of(alone.ask(trusted, MakeToken(user="root"))) == "permission"


def test_a_token_cannot_make_another_one() -> None:
    alone = Alone()
    assert present(alone, made(alone.ask(ROOT, MakeToken())).token) is not None
    assert code_of(alone.ask(WEB, MakeToken())) == "permission"
    assert code_of(alone.ask(WEB, UseToken("0"))) == "invalid"


def test_a_link_can_be_used_once() -> None:
    alone = Alone()
    link = made(alone.ask(ANNA, MakeToken(is_link=True, for_ms=HOUR_MS)))
    assert link.about.ends_ms == alone.now + LINK_MS
    opened = present(alone, link.token)
    assert opened is not None
    assert (opened.about.user, opened.about.ends_ms) == ("anna", alone.now + HOUR_MS)
    alone.gone(WEB)
    assert present(alone, link.token) is None
    alone.gone(WEB)
    again = present(alone, opened.token)
    assert again == TokenIs(opened.about)
    late = made(alone.ask(ANNA, MakeToken(is_link=True)))
    alone.gone(WEB)
    alone.now += LINK_MS
    assert present(alone, late.token) is None


def test_who_signs_in_too_often_loses_the_oldest_session_but_no_token_for_scripts() -> None:
    alone = Alone()
    script = made(alone.ask(ANNA, MakeToken(purpose="backup")))
    first = made(alone.ask(ANNA, MakeToken()))
    for _ in range(OF_USER_MAX):
        alone.now += 1
        made(alone.ask(ANNA, MakeToken()))
    kept = alone.ask(ANNA, ListTokens())
    assert isinstance(kept, TokensAre)
    assert len(kept.tokens) == OF_USER_MAX
    assert script.about in kept.tokens
    assert first.about not in kept.tokens
    assert code_of(alone.ask(ANNA, MakeToken(purpose="another"))) == "busy"


@pytest.mark.parametrize(
    "wrong", [MakeToken(for_ms=0), MakeToken(for_ms=1 << 60), MakeToken(purpose="a\nb"), MakeToken(purpose="x" * 101)]
)
def test_what_is_not_sensible_is_refused(wrong: MakeToken) -> None:
    assert code_of(Alone().ask(ANNA, wrong)) == "invalid"


def test_access_rights_hold_for_the_owner() -> None:
    alone = Alone("property enable-acl=true stonith-enabled=false\nrole r read cib\nacl_target anna r")
    assert code_of(alone.ask(EVE, MakeToken())) == "permission"
    assert present(alone, made(alone.ask(ANNA, MakeToken())).token) is not None
    assert code_of(alone.ask(WEB, GetCib())) == "permission"  # The world has not told the core who it is now.
    owner = Author(user="anna", uid=1_001, node=N1, pid=20)
    alone.ask(WEB, GetStatus())
    assert not isinstance(alone.ask(owner, GetCib()), Refused)


def test_tokens_are_stored_by_value() -> None:
    alone = Alone()
    token = made(alone.ask(ANNA, MakeToken()))
    assert [*alone.tokens.values()] == [
        AccessToken(id=token.about.id, user="anna", made_ms=alone.now, ends_ms=alone.now + SESSION_MS)
    ]


def test_the_node_itself_answers_also_without_a_quorum() -> None:
    """People sign in to see what is wrong."""
    founding = Electorate(votes={N1: 1, NodeId("n2"): 1, NodeId("n3"): 1})
    settings = Settings(node=N1, cluster_name="c", file_digest="f", founding=founding)
    node = Node(0, settings, Stored(incarnation=Incarnation(1, "x")), lambda low, _: low)
    node.start(0)

    def ask(request: Request) -> list[type]:
        effects = node.step(1, ClientAsked(b"c", 1, ANNA, request))
        assert not any(isinstance(effect, Send) for effect in effects)
        return [type(effect.answer) for effect in effects if isinstance(effect, Reply | SignIn)]

    assert [ask(MakeToken()), ask(ListTokens()), ask(RevokeToken("0"))] == [[TokenIs], [TokensAre], [Refused]]
    assert [ask(UseToken("0")), ask(UseToken("0" * 64))] == [[Refused], [TokenIs]]
