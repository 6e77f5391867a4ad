"""What old configurations become: what Pacemaker refuses today, older spellings, and the schema that fits."""

from __future__ import annotations

import pytest

from hashell.editing.spelling import respelled
from hashell.editing.upgrade.schema import fitted
from hashell.editing.upgrade.upgrade import accepted, upgraded
from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashelld.cib.edit import Put
from hashelld.cib.xml.document import read_document, write_document
from hashelld.model.agents.metadata import Metadata, Parameter


def cib(text):
    return read_cib(text)[0]


def shown(configuration):
    return format_cib(configuration).replace(" \\\n\t", " ").splitlines()


@pytest.mark.parametrize(
    ("old", "now"),
    [
        ("property expected-quorum-votes=3 a=1", ["property cib-bootstrap-options: a=1"]),
        ("property cluster-infrastructure=cman a=1", ["property cib-bootstrap-options: a=1"]),
        ("property no_quorum_policy=stop", ["property cib-bootstrap-options: no-quorum-policy=stop"]),
        (
            "property default-resource-stickiness=5 a=1",
            ["property cib-bootstrap-options: a=1", "rsc_defaults rsc-options: resource-stickiness=5"],
        ),
        (
            "property default-resource-stickiness=5 a=1\nrsc_defaults resource-stickiness=7",
            ["property cib-bootstrap-options: a=1", "rsc_defaults rsc-options: resource-stickiness=7"],
        ),
        ("node n:normal", ["node n"]),
        ("primitive p stonith:x pcmk_off_cmd=kill", ["primitive p stonith:x params pcmk_off_action=kill"]),
        (
            "primitive p Dummy op start requires=quorum timeout=9s",
            ["primitive p Dummy meta requires=quorum op start timeout=9s interval=0"],
        ),
    ],
)
def test_what_pacemaker_refuses_is_left_out_or_moved(old, now):
    after, _ = accepted(cib(old))
    assert sorted(shown(after)) == sorted(now)
    assert accepted(after) == (after, ())


def test_older_spellings_are_kept_until_an_upgrade():
    old = cib("primitive p Stateful op monitor interval=9s role=Master\nms m p\nlocation l m role=Slave 1: n")
    assert accepted(old) == (old, ())
    assert shown(upgraded(old)) == [
        "primitive p Stateful op monitor interval=9s role=Promoted",
        "clone m p meta promotable=true",
        "location l m role=Unpromoted 1: n",
    ]


def document(version, text, *, attributes=""):
    head = f'<cib validate-with="pacemaker-{version}"{attributes}><configuration/></cib>'
    empty = read_document(head)
    return type(empty)(cib=cib(text), attributes=empty.attributes, status=empty.status)


@pytest.mark.parametrize(
    ("before", "text", "after"),
    [
        ("1.2", "primitive p Dummy", "1.2"),
        ("1.2", "primitive p Dummy\ntag t p", "1.3"),
        ("2.0", "alert a /bin/x", "2.5"),
        ("2.10", "primitive p Dummy op monitor interval=9s on-fail=demote", "3.4"),
        ("3.0", "bundle b podman image=i", "3.2"),
        ("3.9", "primitive p Dummy", "3.9"),
        ("next", "bundle b podman image=i", "next"),
    ],
)
def test_the_schema_is_raised_only_as_far_as_necessary(before, text, after):
    assert f'validate-with="pacemaker-{after}"' in write_document(fitted(document(before, text)))


def test_old_schemas_have_the_old_names_of_roles():
    text = "primitive p Stateful\nms m p\nlocation l m role=Promoted 1: n"
    assert 'role="Master"' in write_document(fitted(document("3.6", text)))
    assert 'role="Promoted"' in write_document(fitted(document("3.7", text)))


def test_a_raised_schema_refuses_what_the_old_one_allowed():
    text = "property default-resource-stickiness=5\nbundle b podman image=i"
    written = write_document(fitted(document("1.2", text)))
    assert "default-resource-stickiness" not in written
    assert 'name="resource-stickiness"' in written


def test_parameters_get_the_spelling_of_their_agent():
    metadata = Metadata(agent="x", parameters=(Parameter(name="op_sleep"), Parameter(name="a-b")))
    edits = tuple(
        map(Put, cib("primitive p Dummy op-sleep=1 a-b=2 c-d=3\nprimitive f stonith:x pcmk-delay-max=9").objects)
    )
    now, told = respelled(cib(""), edits, lambda _agent: metadata)
    assert shown(type(cib(""))(tuple(edit.object for edit in now))) == [
        "primitive p Dummy params op_sleep=1 a-b=2 c-d=3",
        "primitive f stonith:x params pcmk_delay_max=9",
    ]
    assert told[0] == "p: op-sleep is stored as op_sleep, the agent's spelling"
    assert len(told) == 2
