"""Only what a change brings in is refused, and no detour leads past a limit."""

from __future__ import annotations

import pytest

from hashell.language.lower import read_cib
from hashelld.cib.document import Cib
from hashelld.cib.edit import Put, apply
from hashelld.cib.verify.admission import inadmissible
from hashelld.cib.verify.nesting import too_deep
from hashelld.cib.xml.read import read_xml
from hashelld.model.resource import Agent, Template


LONG = "x" * 140_000
PRIMITIVE = "primitive p ocf:test:Dummy"
MANY = "\n".join(f"primitive p{at} ocf:test:Dummy\nclone c{at} p{at} meta clone-max=10000" for at in range(6))


def cib_of(text: str) -> Cib:
    cib, found = read_cib(text)
    assert [one for one in found if one.is_error] == []
    return cib


def codes(before: str, after: str) -> list[str]:
    return [one.code for one in inadmissible(cib_of(before), cib_of(after))]


@pytest.mark.parametrize(
    "text",
    [
        f"{PRIMITIVE} meta a=LONG",
        f"{PRIMITIVE} op start timeout=1 a=LONG",
        f"{PRIMITIVE}\ngroup g p params a=LONG",
        "rsc_template t ocf:test:Dummy params a=LONG",
        "rsc_defaults a=LONG",
        "op_defaults a=LONG",
        "alert a /bin/true attributes a=LONG",
        "alert a /bin/true to LONG",
        f"node n1 attributes $long:a=LONG\n{PRIMITIVE} params @long",
    ],
)
def test_a_long_value_is_refused_wherever_an_agent_would_get_it(text: str):
    assert codes("", text.replace("LONG", LONG)) == ["too-long"]


@pytest.mark.parametrize(
    "text", ["node n1 attributes a=LONG", f"{PRIMITIVE} description=LONG", "primitive p systemd:nginx params a=LONG"]
)
def test_a_long_value_that_no_agent_gets_is_taken(text: str):
    assert codes("", text.replace("LONG", LONG)) == []


def test_a_stored_long_value_does_not_block_other_changes_and_cannot_grow():
    stored = f"{PRIMITIVE} params a={LONG}"
    assert codes(stored, f"{stored} meta target-role=Stopped") == []
    assert codes(stored, stored[:-1]) == []
    assert codes(stored, f"{stored}x") == ["too-long"]


def test_too_many_stored_instances_can_become_fewer_and_not_more():
    assert codes(MANY, MANY.replace("10000", "9999", 1)) == []
    assert codes(MANY, f"{MANY}\n{PRIMITIVE}") == ["too-large"]


def test_small_changes_do_not_add_up_without_end():
    def sized(length: int) -> Cib:
        return apply(Cib(), (Put(Template(id="t", agent=Agent("ocf", "test", "Dummy"), description="x" * length)),))

    assert inadmissible(sized(6 << 20), sized((6 << 20) + 500)) == []
    assert inadmissible(sized((7 << 20) - 500), sized(7 << 20)) != []


def test_unknown_xml_is_as_flat_as_a_rule():
    def nested(depth: int) -> Cib:
        primitive = (
            f'<primitive id="p" class="ocf" provider="test" type="Dummy">{"<a>" * depth}{"</a>" * depth}</primitive>'
        )
        return read_xml(f"<cib><configuration><resources>{primitive}</resources></configuration></cib>")

    assert list(too_deep(Cib(), nested(51).objects)) == []
    assert [one.code for one in too_deep(Cib(), nested(52).objects)] == ["too-deep"]
    assert list(too_deep(nested(55), nested(54).objects)) == []
