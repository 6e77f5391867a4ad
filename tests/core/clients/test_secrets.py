"""Only a user who may change a secret reads it, and members of hashell-monitor only look."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib
from hashelld.model.secrecy.names import STARS
from hashelld.wire.access_tokens import ListTokens, MakeToken, RevokeToken, UseToken
from hashelld.wire.client import (
    AgentAsk,
    Answer,
    AskCommit,
    CibIs,
    Committed,
    Conflict,
    GetCib,
    GetHistory,
    GetStatus,
    MakeCommit,
    Refused,
    SetAttribute,
    SetTicket,
    Subscribe,
)
from hashelld.wire.log import Author
from tests.core.alone import ANNA, N1, ROOT, Alone
from tests.core.clients.acl_rig import EVERY_REQUEST


NAGIOS = Author(user="nagios", uid=1003, node=N1, groups=("hashell-monitor",), only_reads=True)
OPERATOR = "read cib write nodeattr:standby write xpath:\"//resources//meta_attributes/nvpair[@name='target-role']\""
SECRETS = """\
node n1 attributes bmc_password=hush-node
rsc_template t ocf:x:A params password=hush-template
primitive made @t
primitive vip ocf:x:A params ip=10.0.0.9 password=hush-vip op monitor interval=10s
primitive url ocf:x:A params url="https://me:hush-url@host/" op start timeout=9s db_passwd=hush-op
primitive two ocf:x:A params rule #uname eq n1 password=hush-one params password=hush-two
primitive member ocf:x:A params password=hush-member
primitive other ocf:x:A
group g member other params token=hush-group
clone c g
location l vip rule 5: bmc_password eq hush-rule
alert a /bin/true attributes password=hush-alert to "https://hooks.example.com/services/hush-hook"
"""
LOOKS = {GetCib, GetStatus, GetHistory, Subscribe, AskCommit, MakeToken, ListTokens, RevokeToken, UseToken}


def cluster(role: str, *, has_acls: bool = True, more: str = "") -> Alone:
    acls = f"role r {role}\nacl_target anna r\nacl_target nagios r\n"
    return Alone(f"{SECRETS}{acls}{more}property stonith-enabled=false enable-acl={str(has_acls).lower()}\n")


def shown(alone: Alone, author: Author) -> CibIs:
    answer = alone.ask(author, GetCib())
    assert isinstance(answer, CibIs)
    return answer


def edit(alone: Alone, old: str, new: str) -> Answer | None:
    """Anna changes the text that she sees."""
    seen = shown(alone, ANNA).cib
    text = format_cib(seen)
    assert old in text
    return alone.commit_edits(ANNA, *difference(seen, read_cib(text.replace(old, new, 1))[0]))


@pytest.mark.parametrize(
    ("author", "role", "has_acls"),
    [
        (ANNA, "read cib", True),
        (ANNA, OPERATOR, True),
        (ANNA, "read cib write status deny ref:other", True),
        (NAGIOS, "write cib", True),
        (NAGIOS, "write cib", False),
    ],
)
def test_no_answer_has_a_secret_or_its_digest(author: Author, role: str, *, has_acls: bool) -> None:
    alone = cluster(role, has_acls=has_acls)
    first = shown(alone, ROOT)
    alone.ask(ROOT, SetAttribute(node=N1, name="db_password", value="hush-transient"))
    alone.ask(ROOT, SetAttribute(node=N1, name="#digests-all", value="power:fence_scsi:hush,"))
    alone.ask(ROOT, SetTicket(ticket="a", attributes={"api_key": "hush-ticket"}))
    alone.configure("primitive vip ocf:x:A params ip=10.0.0.9 password=hush-new op monitor interval=10s")
    results = alone.ask(ROOT, GetStatus()).nodes[0].status.operations
    digests = {first.digest, shown(alone, ROOT).digest, *(one.digest for one in results if one.digest)}
    assert len(digests) > 5
    late = MakeCommit(id="late", base=first.version, edits=difference(first.cib, first.cib))
    requests = (
        *EVERY_REQUEST.values(),
        *(GetCib(first.version.serial, with_nodes=True), GetHistory(50, *[True] * 3), late),
        *(AgentAsk(("cibadmin", "-Q")), AgentAsk(("crm_resource", "-r", "vip", "-g", "password"))),
    )
    told = repr([alone.ask(author, request) for request in requests])
    assert "10.0.0.9" in told
    assert [one for one in ("hush", *digests) if one in told] == []
    assert alone.ask(author, GetStatus()).hides_secrets


def test_a_conflict_has_no_secret() -> None:
    alone = cluster("read cib write ref:other")
    seen = shown(alone, ANNA)
    alone.configure("primitive other ocf:x:A params a=1")
    edits = difference(Cib(), read_cib("primitive other ocf:x:A params a=2")[0])
    answer = alone.ask(ANNA, MakeCommit(id="late", base=seen.version, edits=edits))
    assert isinstance(answer, Conflict)
    assert "hush" not in repr(answer)


@pytest.mark.parametrize(
    ("right", "secrets"),
    [
        ("ref:vip", {"vip"}),
        ("params:vip:password", {"vip"}),
        ("params:vip:ip", set()),
        ("ref:c", {"member", "group"}),
        ("ref:member", {"member"}),
        ("node", {"node"}),
        ('xpath:"//alerts"', {"alert", "hook"}),
        ('xpath:"//constraints"', {"rule"}),
    ],
)
def test_a_writer_reads_the_secrets_that_she_may_change(right: str, secrets: set[str]) -> None:
    alone = cluster(f"read cib write {right}")
    names = {part.split()[0].split("@")[0].strip('"') for part in SECRETS.split("hush-")[1:]}
    for request in (GetCib(), GetHistory()):
        told = repr(alone.ask(ANNA, request))
        assert {name for name in names if f"hush-{name}" in told} == secrets


@pytest.mark.parametrize("name", ["vip", "url", "two", "made", "member"])
def test_a_change_beside_stars_keeps_the_secrets(name: str) -> None:
    alone = cluster(OPERATOR)
    before = alone.node.state.log.cib
    meta = read_cib("primitive x ocf:x:A meta target-role=Stopped")[0].objects[0].meta
    seen = shown(alone, ANNA).cib.find(name)
    assert isinstance(alone.commit_edits(ANNA, *difference(Cib(), Cib((replace(seen, meta=meta),)))), Committed)
    assert alone.node.state.log.cib.find(name) == replace(before.find(name), meta=meta)


@pytest.mark.parametrize(
    ("right", "old", "new"),
    [
        ("params:vip:ip", "ip=10.0.0.9", "ip=10.0.0.8"),
        ("nodeattr:standby", "attributes bmc", "attributes standby=on bmc"),
        ("params:two:more", "n1 password", "n1 more=1 password"),
    ],
)
def test_a_change_in_the_same_set_keeps_the_secrets(right: str, old: str, new: str) -> None:
    alone = cluster(f"read cib write {right}")
    before = format_cib(alone.node.state.log.cib)
    assert isinstance(edit(alone, old, new), Committed)
    assert alone.node.state.log.cib == read_cib(before.replace(old, new, 1))[0]


@pytest.mark.parametrize(
    "text",
    [
        f"primitive other ocf:x:A params password={STARS}",
        f"primitive vip ocf:x:A params ip=10.0.0.9 password={STARS} meta password={STARS} op monitor interval=10s",
    ],
)
def test_stars_bring_no_secret_to_another_place_and_are_never_stored(text: str) -> None:
    alone = cluster("read cib write ref:other write meta:vip")
    answer = alone.commit(ANNA, text)
    assert isinstance(answer, Refused)
    assert "stars in place of a secret" in answer.text


def test_a_reader_cannot_try_out_a_password() -> None:
    alone = cluster("read cib")
    right, wrong = (
        alone.commit(ANNA, f"rsc_template t ocf:x:A params password={one}") for one in ("hush-template", "x")
    )
    assert right == wrong


@pytest.mark.parametrize("has_acls", [True, False])
def test_monitoring_is_refused_all_that_is_not_listed(*, has_acls: bool) -> None:
    alone = cluster("write cib", has_acls=has_acls)
    answers = {kind: alone.ask(NAGIOS, request) for kind, request in EVERY_REQUEST.items()}
    assert {kind for kind, one in answers.items() if getattr(one, "code", "") != "permission"} == LOOKS
    assert (answers[GetStatus].may_change, answers[GetStatus].is_restricted) == (False, False)


def test_monitoring_needs_no_role_but_a_deny_holds_for_it() -> None:
    alone = cluster("deny ref:other")
    assert [shown(alone, NAGIOS).cib.find(name) is None for name in ("vip", "other")] == [False, True]
    assert shown(alone, replace(NAGIOS, user="prometheus")).cib.find("other") is not None


# What needs the right to fence.

TICKET = "tag some other\nrsc_ticket old site-a: some loss-policy=fence\n"
WRITER = 'read cib write xpath:"//constraints" write xpath:"//tags" write xpath:"//op_defaults" write meta:other'


@pytest.mark.parametrize(
    ("text", "fences"),
    [
        ("rsc_ticket new site-b: vip loss-policy=fence", True),
        ("rsc_ticket new site-b: vip url loss-policy=fence", True),
        ("rsc_ticket old site-b: some loss-policy=fence", True),
        ("tag some other vip", True),
        ("op_defaults on-fail=fence", True),
        ("primitive other ocf:x:A meta fence-hung-primary=true", True),
        ("rsc_ticket new site-b: vip loss-policy=stop", False),
        ("rsc_ticket old site-a: some", False),
        ("location new vip 1: n1", False),
    ],
)
def test_settings_that_fence_need_the_right_to_fence(text: str, *, fences: bool) -> None:
    answer = cluster(WRITER, more=TICKET).commit(ANNA, text)
    assert ("the right to fence" in repr(answer)) if fences else isinstance(answer, Committed)
    assert isinstance(cluster(f"{WRITER} write node write status", more=TICKET).commit(ANNA, text), Committed)


def test_the_writer_of_a_resource_may_say_what_its_failure_does() -> None:
    alone = cluster("read cib write ref:other")
    assert isinstance(alone.commit(ANNA, "primitive other ocf:x:A op stop timeout=9s on-fail=fence"), Committed)


@pytest.mark.parametrize(
    ("request_", "fences"),
    [
        (SetTicket(ticket="site-a", is_granted=False), True),
        (SetTicket(ticket="site-a", is_cleanup=True), True),
        (SetTicket(ticket="site-a", is_granted=True, attributes={"expires": "9"}), True),
        (SetTicket(ticket="site-a", is_granted=True), False),
        (SetTicket(ticket="site-a", is_standby=True), False),
        (SetTicket(ticket="site-b", is_granted=False), False),
    ],
)
def test_revoking_a_ticket_that_fences_needs_the_right_to_fence(request_: SetTicket, *, fences: bool) -> None:
    answer = cluster("read cib write status", more=TICKET).ask(ANNA, request_)
    assert ("the right to fence" in repr(answer)) is fences
