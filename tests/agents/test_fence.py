"""Fencing agents: which parameters they get, and which never reach them."""

from __future__ import annotations

import pytest

from hashelld.agents.classes import interpret, invocation
from hashelld.agents.fence import fencing
from hashelld.agents.kinds import AgentRefused, Invocation
from hashelld.core.events import AgentEnded
from hashelld.core.lrm.results import Began, result_of_agent
from hashelld.model.ids import NodeId
from tests.agents.build import NODE, Around, action, agent


def fence(name: str, operation: str = "off", at: str = "7", **parameters: str) -> Invocation:
    return fencing(agent(name), parameters, operation, NodeId("node3"), at, NODE, Around(), 60_000)


def test_all_parameters_are_passed_on_standard_input_with_the_action_first():
    called = fence("stonith:fence_ipmilan", ip="10.0.0.1", password="s3 cret")
    assert called.argv == ("/usr/sbin/fence_ipmilan",)
    assert called.stdin == "action=off\nip=10.0.0.1\npassword=s3 cret\nnodename=node3\nplug=7\n"
    assert "s3 cret" not in called.environment.values()


def test_a_configured_action_and_the_clusters_own_parameters_are_not_passed():
    called = fence(
        "stonith:fence_x", action="status", option="reboot", pcmk_host_list="node3", priority="5", crm_x="1", user="u"
    )
    assert called.stdin == "action=off\nuser=u\nnodename=node3\nplug=7\n"


@pytest.mark.parametrize(
    ("parameters", "lines"),
    [
        ({"pcmk_host_argument": "port"}, "nodename=node3\nport=7\n"),
        ({"pcmk_host_argument": "none"}, "nodename=node3\n"),
        ({"plug": "vm1"}, "plug=vm1\nnodename=node3\n"),
        ({"port": "vm1"}, "port=vm1\nnodename=node3\n"),
        ({"port": "dynamic"}, "nodename=node3\nplug=7\n"),
        ({"plug": "vm1", "pcmk_host_argument": "port"}, "nodename=node3\nport=7\n"),
        ({"domain": "example.org"}, "domain=example.org\nnodename=node3\nplug=7\n"),
    ],
)
def test_the_agent_gets_the_name_of_the_target(parameters, lines):
    assert fence("stonith:fence_x", **parameters).stdin == "action=off\n" + lines


@pytest.mark.parametrize("name", ["stonith:fence_xvm", "stonith:fence_virt"])
@pytest.mark.parametrize(
    ("parameters", "lines"),
    [
        ({}, "plug=7"),
        ({"domain": "vm1"}, "domain=vm1"),
        ({"domain": "dynamic"}, "plug=7"),
        ({"domain": "vm1", "port": "dynamic"}, "domain=vm1"),
        ({"domain": "vm1", "plug": "vm1"}, "plug=vm1"),
        ({"domain": "vm1", "pcmk_host_argument": "port"}, "domain=vm1"),
        ({"port": "vm1", "pcmk_host_argument": "domain"}, "port=vm1"),
        ({"pcmk_host_argument": "domain"}, "domain=7"),
        ({"domain": "vm1", "pcmk_host_map": "node1:vm1;node3:7"}, "plug=7"),
        ({"domain": "vm1", "port": "vm2"}, "domain=vm1 port=vm2"),
    ],
)
def test_a_guest_is_named_once_unless_the_configuration_contradicts_itself(name, parameters, lines):
    assert sorted(fence(name, **parameters).stdin.split()) == sorted(f"action=off nodename=node3 {lines}".split())


def test_the_default_plug_is_the_name_of_the_target():
    assert fence("stonith:fence_x", at="").stdin.endswith("plug=node3\n")


def test_an_operation_can_be_mapped_to_another_action():
    assert fence("stonith:fence_x", "reboot", pcmk_reboot_action="off").stdin.startswith("action=off\n")


@pytest.mark.parametrize(
    "parameters", [{"x": "1\naction=on"}, {"x": "1\raction=on"}, {"x y": "1"}, {"#x": "1"}, {"a=b": "1"}, {"": "1"}]
)
def test_parameters_that_would_add_a_line_are_refused(parameters):
    with pytest.raises(AgentRefused, match="cannot be passed"):
        fence("stonith:fence_x", **parameters)


@pytest.mark.parametrize("name", ["stonith:suicide", "stonith:fence_../x", "stonith:external/../x", "stonith:/bin/sh"])
def test_programs_that_are_not_fencing_agents_are_refused(name):
    with pytest.raises(AgentRefused):
        fence(name)


@pytest.mark.parametrize(("operation", "word"), [("off", "off"), ("reboot", "reset"), ("on", "on")])
def test_compiled_plugins_are_run_by_stonith(operation, word):
    called = fence("stonith:apcmaster", operation, at="node3", ipaddr="1", pcmk_delay_base="5")
    assert called.argv == ("/usr/sbin/stonith", "-t", "apcmaster", "-E", "-T", word, "node3")
    assert called.environment["ipaddr"] == "1"
    assert "pcmk_delay_base" not in called.environment


def test_a_plugin_is_called_where_this_system_keeps_it():
    around = Around(external_dir="/usr/lib64/stonith/plugins/external")
    called = fencing(agent("stonith:external/ipmi"), {}, "monitor", None, "", NODE, around, 1_000)
    assert called.argv == ("/usr/lib64/stonith/plugins/external/ipmi", "status")


@pytest.mark.parametrize(("operation", "word"), [("off", "off"), ("reboot", "reset"), ("on", "on")])
def test_plugins_of_cluster_glue_get_their_parameters_in_the_environment(operation, word):
    called = fence("stonith:external/ipmi", operation, at="node3", hostname="node3", pcmk_delay_base="5")
    assert called.argv == ("/usr/lib/stonith/plugins/external/ipmi", word, "node3")
    assert called.environment["hostname"] == "node3"
    assert called.environment["HA_LOGTAG"] == "external/ipmi"
    assert called.environment["PATH"].startswith("/usr/share/cluster-glue:")
    assert "pcmk_delay_base" not in called.environment
    assert called.stdin == ""


@pytest.mark.parametrize("operation", ["start", "monitor"])
def test_start_and_monitor_check_that_a_device_works(operation):
    called = invocation(action("stonith:fence_x", operation, ip="10.0.0.1"), NODE, Around())
    assert called.stdin == "action=monitor\nip=10.0.0.1\n"
    assert invocation(action("stonith:external/ipmi", operation), NODE, Around()).argv[1:] == ("status",)


def test_the_reason_is_the_line_with_the_cause():
    told = "2026-12-21 08:36:56,218 ERROR: Failed: You have to set login name\n\n"
    advice = "2026-12-21 08:36:56,233 ERROR: Please use '-h' for usage\n\n"
    assert interpret(action("stonith:fence_x"), 1, "", told + advice) == (1, "Failed: You have to set login name")


TWICE = "Domain/UUID may not be specified more than once"
TABLE = "  debug                 Debug level \n  plug                  The guest to\n                        fence\n\n"
DEPRECATED = "/usr/sbin/fence_x:5: DeprecationWarning: 'pipes' is deprecated\n  from pipes import quote\n"
STAMP = "2026-12-21 08:36:56,218"


@pytest.mark.parametrize(
    ("stdout", "stderr", "reason"),
    [
        (f"{TWICE}\n{TABLE}", "", TWICE),
        (f"{TWICE}\n{TABLE}", "Parse error: Ignoring unknown option 'ip'\n", TWICE),
        ("No such plug\nUsage:\n\tfence_x [options]\nOptions:\n   -a, --ip=[ip]\n", "", "No such plug"),
        ("", "usage: fence_x [-h]\n   [-a IP]\nfence_x: error: no address\n", "fence_x: error: no address"),
        ("Timed out waiting for response\nOperation failed\n", "", "Timed out waiting for response"),
        ("Operation failed\n", "", "Operation failed"),
        ("Status: OFF\n", DEPRECATED, "Status: OFF"),
        ("", f"ERROR:root:Connection lost\n\n{DEPRECATED}", "Connection lost"),
        ("", f"{STAMP} ERROR: Connection lost\n{STAMP} DEBUG: closing\n", "Connection lost"),
        ("", f"{STAMP} WARNING: No answer\n", "No answer"),
        ("", 'Traceback (most recent call last):\n  File "x", line 1\n    f()\nKeyError: 1\n', "KeyError: 1"),
        ("", "Error:\n  connection refused\n", "connection refused"),
        (TABLE, DEPRECATED, "stonith:fence_x returned 1"),
    ],
)
def test_usage_and_warnings_are_not_the_reason(stdout, stderr, reason):
    assert interpret(action("stonith:fence_x"), 1, stdout, stderr) == (1, reason)


@pytest.mark.parametrize(("said", "told"), [("", ""), (f"{STAMP} ERROR: No answer\n", "; its last words: No answer")])
def test_a_warning_is_not_the_reason_of_a_timeout(said, told):
    began, ended = Began(action("stonith:fence_x"), 1, 0), AgentEnded(run=1, rc=None, stderr=DEPRECATED + said)
    assert result_of_agent(began, 0, ended, lambda _: True).reason == f"timed out after 7s{told}"


NO_STATE = "Failed: Unable to obtain correct plug status or plug is not available"


@pytest.mark.parametrize(
    ("name", "stderr", "reason"),
    [
        ("fence_ilo4", NO_STATE, "the board refuses the user or password, or does not answer"),
        ("fence_pve", NO_STATE, NO_STATE),
        ("fence_x", "Bad certificate\nConnection timed out", "Connection timed out: Bad certificate"),
        ("fence_redfish", "KeyError: 'Id'", "the answer of the device lacks 'Id': it may refuse the user or password"),
        ("fence_redfish", "KeyError: '--ip'", "KeyError: '--ip'"),
    ],
)
def test_a_general_message_is_told_with_what_it_can_mean(name, stderr, reason):
    assert interpret(action(f"stonith:{name}"), 1, "", stderr) == (1, reason)


def test_results():
    assert interpret(action("stonith:fence_x"), 0, "", "DeprecationWarning") == (0, "")
    assert interpret(action("stonith:fence_x"), 2, "", "Status: OFF\n") == (1, "Status: OFF")
    assert interpret(action("stonith:fence_x"), 1, "", "") == (1, "stonith:fence_x returned 1")
