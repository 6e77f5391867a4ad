"""The core, the policy engine and the shell read every cluster property alike, under each of its names."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.editing.setting import set_property, unset_property
from hashell.language.lower import read_cib
from hashelld.cib.document import Cib
from hashelld.cib.edit import apply
from hashelld.cib.properties import ClusterProperties, Values, enforces_acls, properties, unconditional_properties
from hashelld.cib.verify.configuration import verify
from hashelld.cib.view import ClusterView
from hashelld.model.option import Option, OptionKind, parse_boolean
from hashelld.model.options import CLUSTER_PROPERTIES
from hashelld.policy.state.expand import expand
from tests.cib.property_sets import with_properties


NAMES = [pytest.param(row, name, id=name) for row in CLUSTER_PROPERTIES for name in (row.name, *row.aliases)]
OTHER_NAMES = [pytest.param(row, name, id=name) for row in CLUSTER_PROPERTIES for name in row.aliases]


def other_value(row: Option) -> str:
    """A valid value that is not the default."""
    if row.kind is OptionKind.BOOLEAN:
        return "No" if parse_boolean(row.default or "") else "On"
    return row.values[1].upper() if row.kind is OptionKind.ENUM else "77"


def agreed(cib: Cib) -> ClusterProperties:
    """What the core and the shell read, which must be what a plan is made with. How it is spelled is left out."""
    assert properties(cib) == expand(ClusterView(cib=cib)).settings == unconditional_properties(cib)
    return replace(properties(cib), values=Values({}))


def parsed(text: str) -> Cib:
    return read_cib(text)[0]


@pytest.mark.parametrize(("row", "name"), NAMES)
def test_each_name_means_the_same(row: Option, name: str) -> None:
    value = other_value(row)
    assert agreed(with_properties({name: value})) == agreed(with_properties({row.name: value}))


@pytest.mark.parametrize(("row", "name"), OTHER_NAMES)
def test_the_usual_name_wins_wherever_it_stands(row: Option, name: str) -> None:
    other, usual = {name: other_value(row)}, {row.name: row.default or ""}
    assert agreed(with_properties(other)) != agreed(Cib())
    for sets in ([other | usual], [usual | other], [other, usual], [usual, other], [other | {row.name: "nonsense"}]):
        assert agreed(with_properties(*sets)) == agreed(Cib())


@pytest.mark.parametrize(("row", "name"), NAMES)
def test_a_value_that_is_not_valid_counts_as_the_default(row: Option, name: str) -> None:
    if row.kind is OptionKind.TEXT or row.deprecated.startswith("use rsc_defaults"):
        agreed(with_properties({name: "nonsense"}))  # It is passed on as text.
        return
    for value in ("nonsense", "", "-x", "²", "#default", row.default or ""):
        assert agreed(with_properties({name: value})) == agreed(Cib()), value


@pytest.mark.parametrize(("row", "name"), OTHER_NAMES)
def test_setting_and_removing_reach_every_name(row: Option, name: str) -> None:
    for written, typed in ((name, row.name), (row.name, name)):
        cib = with_properties({written: other_value(row)}, {written: other_value(row)})
        changed = apply(cib, set_property(cib, typed, row.default or ""))
        assert properties(changed).values.written == dict.fromkeys((written, typed), row.default)
        assert apply(changed, unset_property(changed, typed)) == apply(cib, unset_property(cib, typed)) == Cib()


@pytest.mark.parametrize(
    "text",
    [
        "property a: stonith-enabled=true\nproperty b: stonith-enabled=false",
        "property a: 9: stonith-enabled=true\nproperty stonith-enabled=false\nproperty b: stonith-enabled=true",
        "property a: 1: stonith-enabled=true\nproperty b: 2: stonith-enabled=false\nproperty c: stonith-enabled=true",
        "primitive p Dummy meta $off:x=false\nproperty @off:stonith-enabled",
    ],
    ids=["the last set", "the main set", "the highest score", "a reference"],
)
def test_all_take_a_value_from_the_same_set(text: str) -> None:
    assert not agreed(parsed(text)).has_fencing


def test_without_a_time_a_set_with_rules_gives_only_what_no_other_set_does() -> None:
    cib = parsed(
        "property a: 5: rule date gt 2030-01-01 stonith-enabled=false stonith-action=off\n"
        "property b: fencing-enabled=true"
    )
    assert (properties(cib).has_fencing, properties(cib).fence_operation) == (True, "off")
    assert unconditional_properties(cib).fence_operation == "reboot"
    assert [expand(ClusterView(cib=cib, now_ms=now)).settings.has_fencing for now in (0, 2 * 10**12)] == [True, False]


def test_no_set_can_switch_off_the_access_rights_that_another_switches_on() -> None:
    assert enforces_acls(with_properties({"enable-acl": "false"}, {"enable-acl": "true"}))


@pytest.mark.parametrize(
    ("values", "codes"),
    [
        ({"stonith_enabled": "false", "no_quorum_policy": "Suicide"}, ["fencing-disabled"]),
        ({"stonith_enabled": "true"}, ["no-fencing-device"]),
        ({"fencing-watchdog-timeout": "-1"}, ["watchdog-fencing"]),
        ({"stonith-enabled": "false", "fencing-enabled": "true"}, ["two-names"]),
        ({"stonith-enabled": "false", "fencing-enabled": "false"}, []),
    ],
)
def test_the_checks_know_every_name(values: dict[str, str], codes: list[str]) -> None:
    assert [diagnostic.code for diagnostic in verify(with_properties(values))] == codes
