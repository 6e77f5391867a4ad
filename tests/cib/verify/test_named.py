"""A check of some objects finds all that the check of the whole configuration says about them."""

import pytest

from hashell.language.lower import read_cib
from hashelld.cib.edit import Put, apply
from hashelld.cib.verify.configuration import verify
from hashelld.model.ids import ResourceId
from hashelld.model.resource import Group


TEXT = """
node node1
primitive a ocf:test:Dummy meta priority=high
primitive b ocf:test:Dummy
primitive c ocf:test:Dummy
primitive d ocf:test:Dummy
primitive vip ocf:hashell:Address ip=192.0.2.1
group addresses vip
clone copies addresses
order a-b Mandatory: a b
order b-a Mandatory: b a
order d-c Mandatory: d c
group pair c d
location here a inf: node1
location not-here a -inf: node1
colocation together inf: a b
colocation apart -inf: a b
"""
CIB = apply(read_cib(TEXT)[0], (Put(Group(id=ResourceId("again"), members=(ResourceId("c"),))),))


def test_the_configuration_has_faults_that_take_several_objects():
    assert {one.code for one in verify(CIB)} >= {"cloned-address", "order-loop", "contradiction", "child-in-use"}


@pytest.mark.parametrize("name", [one.id for one in CIB.objects])
def test_nothing_about_a_named_object_is_left_out(name):
    some, whole = verify(CIB, {name}), verify(CIB)
    assert [one for one in some if one.object == name] == [one for one in whole if one.object == name]


def test_unrelated_objects_are_not_checked():
    assert "a" not in {one.object for one in verify(CIB, {"b"})}
