"""The commands of the level `node`, against a cluster in memory."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.client.port import Ended
from hashell.cluster import config_files
from hashell.errors import Failed, NoSuch, Refused, Usage
from hashell.outcomes import Message, Planned, Table
from hashelld.model.ids import NodeId
from hashelld.wire.client import Answer, Done, Fenced, FenceNode, Request
from tests.shell.memory import NOON_MS, WEB, MemoryClient, Shell


def states(shell: Shell) -> dict[str, str]:
    table = shell.run("node show")
    assert isinstance(table, Table)
    return {row[0]: row[1] for row in table.rows}


def test_standby_and_online() -> None:
    shell = Shell()
    shell.run("node standby node1")
    assert states(shell) == {"node1": "standby", "node2": "online", "node3": "online"}
    before = shell.client.cib
    shell.run("node online node1")
    assert states(shell)["node1"] == "online"
    assert shell.client.cib != before


def test_the_default_is_the_node_that_answers() -> None:
    shell = Shell()
    shell.run("node standby")
    assert states(shell)["node1"] == "standby"


def test_a_change_of_all_nodes_is_one_commit() -> None:
    shell = Shell()
    shell.run("node maintenance --all")
    assert set(states(shell).values()) == {"maintenance"}
    assert len(shell.client.entries) == 1
    shell.run("node ready --all")
    assert set(states(shell).values()) == {"online"}


def test_names_and_all_exclude_each_other() -> None:
    with pytest.raises(Usage, match="--all"):
        Shell().run("node standby node1 --all")


def test_an_unknown_node_is_a_usage_error() -> None:
    with pytest.raises(Usage, match="node9"):
        Shell().run("node standby node9")


def test_a_node_that_is_not_configured_is_added() -> None:
    shell = Shell("node node1\nproperty stonith-enabled=false\n")
    shell.run("node standby node2")
    assert states(shell)["node2"] == "standby"


def test_fencing_asks_first() -> None:
    shell = Shell(answers=True)
    said = shell.run("node fence node2")
    assert isinstance(said, Message)
    assert "Fence node2?" in shell.questions[0]
    assert FenceNode("node2") in shell.client.asked


def fenced(*, ok: bool, reason: str = "") -> Fenced:
    return Fenced(
        target=NodeId("node2"),
        operation="off",
        by=NodeId("node1"),
        device="power",
        ok=ok,
        reason=reason,
        ended_ms=NOON_MS + 1,
    )


class Fencing(MemoryClient):
    """Its device has this result. A node that is not off stays online."""

    result: Fenced

    def ask(self, request: Request, timeout_ms: int = 10_000) -> Answer:
        if not isinstance(request, FenceNode):
            return super().ask(request, timeout_ms)
        self.status = replace(self.status, fenced=(self.result,))
        if self.result.ok:
            self.lose(request.node)
        return Done("requested")


def waiting(result: Fenced) -> Shell:
    shell = Shell(answers=True)
    client = Fencing()
    client.result = result
    shell.session.client = client
    return shell


def test_with_wait_the_command_ends_when_the_node_is_off() -> None:
    said = waiting(fenced(ok=True)).run("node fence node2 --wait")
    assert isinstance(said, Message)
    assert said.text == "node2 is off, by power."


def test_with_wait_the_command_fails_with_the_reason_of_the_device() -> None:
    with pytest.raises(Failed, match="node2 is not fenced: power: no route to the switch"):
        waiting(fenced(ok=False, reason="power: no route to the switch")).run("node fence node2 --wait")


POWER = (
    WEB
    + """
primitive ipmi stonith:fence_apc params ip=1 pcmk_host_map="node2:7"
primitive other stonith:fence_apc params ip=2 pcmk_host_list=node3
primitive plug stonith:external/ipmi params hostname=node2 pcmk_host_list=node2
"""
)


@pytest.mark.parametrize(
    ("action", "ended", "state"),
    [
        ("status", Ended(code=0), "on"),
        ("status", Ended(code=2), "off"),
        ("monitor", Ended(code=0), "working"),
        ("off", Ended(code=0), "off"),
    ],
)
def test_an_outlet_is_switched_by_hand(action: str, ended: Ended, state: str) -> None:
    shell = Shell(POWER, answers=True)
    shell.programs.answers["/usr/sbin/fence_apc"] = ended
    table = shell.run(f"node power node2 {action} ipmi")
    assert isinstance(table, Table)
    assert table.rows == (("ipmi", "node2", state),)
    assert len(shell.questions) == (action == "off")


def test_only_the_device_that_knows_a_node_switches_it() -> None:
    shell = Shell(
        WEB + "primitive east stonith:fence_virsh params ip=1\nprimitive west stonith:fence_virsh params ip=2\n",
        answers=True,
    )
    shell.programs.filters["/usr/sbin/fence_virsh"] = lambda text: "c0ffee,node2\n" if "ip=2" in text else "1,node1\n"
    table = shell.run("node power node2 off")
    assert isinstance(table, Table)
    assert table.rows == (("west", "node2", "off"),)


def test_if_nothing_tells_devices_apart_none_switches() -> None:
    shell = Shell(
        WEB + "primitive a stonith:fence_ipmilan params ip=1\nprimitive b stonith:fence_ipmilan params ip=2\n",
        answers=True,
    )
    shell.programs.answers["/usr/sbin/fence_ipmilan"] = Ended(code=1, err="Unrecognised action 'list'")
    with pytest.raises(Refused, match="It is not known which of a b is for node2: name the device"):
        shell.run("node power node2 off")
    assert shell.questions == []


def test_a_fixed_plug_is_switched_for_its_own_node_only() -> None:
    devices = (f"primitive f-{plug} stonith:fence_virsh plug={plug}\n" for plug in ("node1", "node2", "103"))
    shell = Shell(WEB + "".join(devices), answers=True)
    shell.programs.filters["/usr/sbin/fence_virsh"] = lambda _: "1,node1\n2,node2\n3,node3\n"
    for line, device in (("node2 off", "f-node2"), ("node3 off f-103", "f-103")):
        table = shell.run(f"node power {line}")
        assert isinstance(table, Table)
        assert [row[0] for row in table.rows] == [device]
    with pytest.raises(Refused, match="f-node1 has the plug or address of node1"):
        shell.run("node power node2 off f-node1")
    with pytest.raises(Refused, match="not known whether f-103 is for node3"):
        shell.run("node power node3 off")


def test_the_reason_of_an_outlet_is_the_line_with_the_cause() -> None:
    shell = Shell(POWER, answers=True)
    told = ("Failed: no such plug", "", "Please use '-h' for usage", "")
    said = "\n".join(f"2026-12-21 08:36:56,218 ERROR: {line}" if line else "" for line in told)
    shell.programs.answers["/usr/sbin/fence_apc"] = Ended(code=1, err=said)
    with pytest.raises(Refused, match=r"\Aipmi: Failed: no such plug\Z"):
        shell.run("node power node2 off ipmi")


def test_a_device_that_does_not_exist_is_not_called() -> None:
    with pytest.raises(NoSuch, match="web"):
        Shell(POWER).run("node power node2 status web")


@pytest.mark.parametrize("line", ["node fence node2", "node fence node2 --confirm", "node clearstate node2"])
def test_fencing_without_an_answer_does_nothing(line: str) -> None:
    for shell in (Shell(answers=False), Shell()):
        with pytest.raises(Refused, match="Nothing was done"):
            shell.run(line)
        assert not any(isinstance(request, FenceNode) for request in shell.client.asked)


def test_clearstate_confirms_that_a_node_is_off() -> None:
    shell = Shell()
    shell.run("node clearstate node2 --yes")
    assert FenceNode("node2", confirm=True) in shell.client.asked
    assert states(shell)["node2"] == "offline"


def test_attributes() -> None:
    shell = Shell()
    shell.run("node attribute node1 set rack 7")
    table = shell.run("node attribute node1 show rack")
    assert isinstance(table, Table)
    assert table.rows == (("rack", "7"),)
    shell.run("node attribute node1 delete rack")
    with pytest.raises(Refused, match="no attribute 'rack'"):
        shell.run("node attribute node1 delete rack")


@pytest.mark.parametrize("words", ["set rack", "set", "delete", "delete rack 7"])
def test_attribute_with_invalid_arguments_is_a_usage_error(words: str) -> None:
    with pytest.raises(Usage):
        Shell().run(f"node attribute node1 {words}")


def test_a_bad_value_of_a_known_attribute_is_refused() -> None:
    with pytest.raises(Refused, match="standby"):
        Shell().run("node attribute node1 set standby perhaps")


@pytest.mark.parametrize("verb", ["standby", "maintenance", "online", "ready"])
def test_a_dry_run_changes_nothing(verb: str) -> None:
    shell = Shell()
    before = shell.client.cib
    outcome = shell.run(f"node {verb} node1 --dry-run")
    assert shell.client.cib == before
    if verb in ("standby", "maintenance"):
        assert isinstance(outcome, Planned)
        moved = [(change.verb, change.resource, change.to) for change in outcome.changes]
        assert moved == ([("move", "web", "node2")] if verb == "standby" else [])


def test_fence_history_shows_results() -> None:
    shell = Shell()
    done = {"target": "node3", "operation": "reboot", "by": "node1", "device": "ipmi3", "ended_ms": 1_000_000_000_000}
    fenced = (
        Fenced(**{**done, "target": "node2"}, ok=False, reason="ipmi3: no route", times=3),
        Fenced(**done, ok=True, duration_ms=2_345),
    )
    shell.client.status = replace(shell.client.status, fenced=fenced)
    table = shell.run("node fence-history")
    assert isinstance(table, Table)
    assert [row[1:] for row in table.rows] == [
        ("node2", "reboot", "node", "failed", "ipmi3", "node1", "0.0s", "ipmi3: no route (3 times)"),
        ("node3", "reboot", "node", "done", "ipmi3", "node1", "2.3s", ""),
    ]
    assert table.rows[0][0].startswith("2001-09-")
    only = shell.run("node fence-history node3")
    assert isinstance(only, Table)
    assert [row[1] for row in only.rows] == ["node3"]


def test_fence_history_without_entries() -> None:
    table = Shell().run("node fence-history")
    assert isinstance(table, Table)
    assert (table.rows, table.note) == ((), "No node was fenced.")


def test_addresses_come_from_the_configuration_file() -> None:
    toml = '[[nodes]]\nname = "node1"\naddresses = ["192.0.2.1", "198.51.100.1"]\n'
    assert config_files.addresses_in(toml) == {"node1": ("192.0.2.1", "198.51.100.1")}
    assert config_files.addresses_in("") == {}
    with pytest.raises(Refused, match="not TOML"):
        config_files.addresses_in("[")


def test_the_address_of_a_remote_node_is_that_of_its_connection() -> None:
    shell = Shell(WEB + "primitive far ocf:pacemaker:remote params server=192.0.2.77\n")
    table = shell.run("node server")
    assert isinstance(table, Table)
    assert ("far", "192.0.2.77") in table.rows
