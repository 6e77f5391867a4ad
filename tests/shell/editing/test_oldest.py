"""Configurations of Heartbeat 2 are upgraded when they are read, and the user is told what was changed."""

from __future__ import annotations

import subprocess
import sys

import pytest

from hashell.editing.opening import Opened, opened
from hashell.editing.upgrade.oldest.resources import threshold_of
from hashell.language.format import format_cib
from hashelld.cib.verify.configuration import verify
from hashelld.cib.xml.document import read_any


UUID = "c2a0bd5e-9a35-4d21-a2ae-3e4d8e2f0c11"
WHOLE = f"""\
<cib have_quorum="true" ignore_dtd="false" num_peers="2" dc_uuid="{UUID}" epoch="12">
  <configuration>
    <crm_config><cluster_property_set id="cib-bootstrap-options"><attributes>
      <nvpair id="o1" name="symmetric_cluster" value="true"/>
      <nvpair id="o2" name="default_resource_stickiness" value="100"/>
      <nvpair id="o3" name="default-resource-failure-stickiness" value="-40"/>
      <nvpair id="o4" name="short_resource_names" value="true"/>
    </attributes></cluster_property_set></crm_config>
    <nodes>
      <node id="{UUID}" uname="alpha" type="normal">
        <instance_attributes id="n"><attributes>
          <nvpair id="s" name="standby" value="off"/></attributes></instance_attributes>
      </node>
    </nodes>
    <resources>
      <group id="web" ordered="true">
        <primitive id="10.0.0.9" class="ocf" type="IPaddr2">
          <operations><op id="1" name="monitor" interval="10s" on_fail="restart" disabled="false"/></operations>
          <instance_attributes id="i"><attributes>
            <nvpair id="i1" name="ip" value="10.0.0.9"/><nvpair id="i2" name="target_role" value="started"/>
          </attributes></instance_attributes>
        </primitive>
        <primitive id="httpd" class="lsb" provider="heartbeat" type="httpd" is_managed="#default"/>
      </group>
      <master_slave id="ms" notify="true">
        <instance_attributes id="i"><attributes>
          <nvpair id="i1" name="clone_max" value="2"/><nvpair id="i2" name="master_max" value="1"/>
        </attributes></instance_attributes>
        <primitive id="data" class="ocf" provider="heartbeat" type="Stateful"/>
      </master_slave>
    </resources>
    <constraints>
      <rsc_location id="web" rsc="web"><rule id="r" score="infinity" boolean_op="and">
        <expression id="e" attribute="#uname" operation="eq" value="alpha"/></rule></rsc_location>
      <rsc_colocation id="with" from="web" to="ms" to_role="master" score="INFINITY"/>
      <rsc_order id="behind" from="web" action="start" to="ms" to_action="promote"/>
      <rsc_order id="before" from="10.0.0.9" type="before" to="ms" score="0"/>
    </constraints>
  </configuration>
  <status><node_state id="{UUID}" uname="alpha"/></status>
</cib>
"""
TODAY = """\
property cib-bootstrap-options: \\
	symmetric-cluster=true \\
	stonith-enabled=false
node alpha \\
	attributes standby=off
primitive primitive-10.0.0.9 IPaddr2 \\
	meta target-role=Started \\
	op monitor interval=10s on-fail=restart enabled=true \\
	params ip=10.0.0.9
primitive httpd lsb:httpd
group web primitive-10.0.0.9 httpd \\
	meta ordered=true
primitive data Stateful
clone ms data \\
	meta notify=true clone-max=2 promoted-max=1 promotable=true
location web-2 web \\
	rule #uname eq alpha
colocation with inf: web ms:Promoted
order behind ms:promote web:start
order before Optional: primitive-10.0.0.9 ms
rsc_defaults rsc-options: \\
	resource-stickiness=100 \\
	migration-threshold=3
"""


def open_any(text: str) -> Opened:
    return opened(text, read_any)


def constraint(xml: str) -> str:
    resources = "".join(f'<primitive id="{name}" class="ocf" type="Dummy"/>' for name in "ab")
    text = f"<resources>{resources}</resources><constraints>{xml}</constraints>"
    return format_cib(open_any(f"<configuration>{text}</configuration>").cib).splitlines()[-1]


def test_a_whole_configuration() -> None:
    found = open_any(WHOLE)
    assert format_cib(found.cib) == TODAY
    assert not [one for one in verify(found.cib) if one.severity.name == "ERROR"]
    assert (found.root.get("validate-with"), found.root.get("dc-uuid")) == ("pacemaker-1.0", "alpha")


@pytest.mark.parametrize(
    "told",
    [
        "UNSAFE: fencing was off",
        "line 7: the property 'short_resource_names' is unknown today",
        "line 17: the id '10.0.0.9' is now 'primitive-10.0.0.9'",
        "line 25: <master_slave> is now a clone",
        "line 36: rsc_order: the resource in 'to' starts first",
        "line 37: rsc_order with type=before: the resource in 'from' starts first",
        "the failure stickiness -40 is now migration-threshold=3",
        "default-resource-stickiness is now rsc_defaults resource-stickiness",
    ],
)
def test_the_user_is_told(told: str) -> None:
    assert any(note.startswith(told) for note in open_any(WHOLE).notes)


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ('<rsc_order id="o" from="a" to="b"/>', "order o b a"),
        ('<rsc_order id="o" from="a" to="b" type="after"/>', "order o b a"),
        ('<rsc_order id="o" from="a" to="b" type="before"/>', "order o a b"),
        ('<rsc_order id="o" from="a" to="b" action="stop"/>', "order o b:stop a:stop"),
        ('<rsc_order id="o" from="a" to="b" to_action="stop"/>', "order o b:stop a:start"),
        ('<rsc_order id="o" from="a" to="b" type="before" action="stop"/>', "order o a:stop b:stop"),
        ('<rsc_order id="o" from="a" to="b" symmetrical="false"/>', "order o b a symmetrical=false"),
        ('<rsc_colocation id="c" from="a" to="b" score="-INFINITY"/>', "colocation c -inf: a b"),
        ('<rsc_colocation id="c" from="a" to="b" score="12.5" symmetrical="true"/>', "colocation c 12: a b"),
    ],
)
def test_constraints(old: str, new: str) -> None:
    assert constraint(old) == new


@pytest.mark.parametrize(
    ("failure", "stickiness", "threshold"),
    [
        *[("-INFINITY", "INFINITY", "1"), ("-100", "0", "1"), ("-100", "100", "2"), ("-40", "100", "3")],
        *[("0", "100", ""), ("-100", "INFINITY", ""), ("100", "0", "")],
    ],
)
def test_scores_for_failures_become_a_number(failure: str, stickiness: str, threshold: str) -> None:
    assert threshold_of(failure, stickiness) == threshold


def test_fencing_that_was_configured_stays_as_it_is() -> None:
    pair = '<attributes><nvpair id="s" name="stonith_enabled" value="true"/></attributes>'
    text = f'<cluster_property_set id="p">{pair}</cluster_property_set>'
    found = open_any(f"<configuration><crm_config>{text}</crm_config></configuration>")
    assert "stonith-enabled=true" in format_cib(found.cib)
    assert not any("UNSAFE" in note for note in found.notes)


def test_nodes_of_the_second_schema_are_known_by_their_names() -> None:
    node = f'<nodes><node id="{UUID}" uname="alpha" type="normal"/></nodes><crm_config/>'
    found = open_any(f'<cib validate-with="pacemaker-1.0"><configuration>{node}</configuration></cib>')
    assert [(one.id, one.number) for one in found.cib.nodes] == [("alpha", None)]
    assert found.notes == ("line 1: a node is known by its name, not by a UUID",)


def test_a_configuration_of_today_stays_as_it_is() -> None:
    text = (
        '<cib validate-with="pacemaker-3.9"><configuration><crm_config/><resources>\n'
        '<primitive id="a" class="ocf" provider="x" type="y"><instance_attributes id="a-instance_attributes">'
        '<nvpair id="n" name="target_role" value="from= have_quorum"/></instance_attributes></primitive>'
        "</resources></configuration></cib>"
    )
    found = open_any(text)
    assert found.cib == read_any(found.root)
    assert 'target_role="from= have_quorum"' in format_cib(found.cib)
    assert found.notes == ()


def test_unknown_elements_are_kept_and_told_with_their_line() -> None:
    primitive = '<primitive id="a" class="ocf" provider="x" type="y" colour="red">\n<note/></primitive>'
    text = f'<configuration><resources>\n<robot id="r"/>\n{primitive}</resources>\n<constraints>\n<rsc_near id="n"/>'
    found = open_any(f"{text}</constraints></configuration>")
    assert found.notes == (
        "line 2: <robot> in <resources> is unknown: it is kept, but has no effect",
        "line 3: the attribute 'colour' of <primitive> is unknown: it is kept, but has no effect",
        "line 4: <note> in <primitive> is unknown: it is kept, but has no effect",
        "line 6: <rsc_near> in <constraints> is unknown: it is kept, but has no effect",
    )
    assert [one.code for one in verify(found.cib)].count("unknown-xml") == 4


def test_the_upgrade_is_loaded_only_for_old_files() -> None:
    code = (
        "import sys; from hashell.editing.opening import opened; from hashelld.cib.xml.document import read_any;"
        "opened('<cib validate-with=\"pacemaker-3.9\"><configuration/></cib>', read_any);"
        "print([name for name in sys.modules if 'oldest' in name or name == 'hashell.editing.upgrade.upgrade'])"
    )
    assert subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout == "[]\n"
