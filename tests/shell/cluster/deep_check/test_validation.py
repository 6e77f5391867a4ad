"""Which node validates what, and what a failure means."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from tests.shell.cluster.deep_check.nodes import AGENT, Pair, requests_of


APP = "primitive app ocf:test:App"
BELOW = """\
primitive disk ocf:test:Filesystem params directory=~/data
primitive address ocf:test:IPaddr2 params ip=192.0.2.1
"""


@pytest.fixture
def pair(tmp_path: Path) -> Pair:
    return Pair(tmp_path)


def failing(reason: str) -> dict[str, str]:
    return {"validation": f'[ "$OCF_RESOURCE_INSTANCE" = app ] || exit 0; echo "ocf-exit-reason:{reason}" >&2; exit 6'}


@pytest.mark.parametrize(
    ("text", "is_checked"),
    [
        ("node node2 attributes standby=on", True),
        ("colocation c 5: app disk\nlocation l disk -inf: node2", True),
        ("location l app -inf: node2", False),
        ("property symmetric-cluster=false", False),
        ("location l app resource-discovery=exclusive 0: node1", False),
        ("group g disk address app\nlocation l g -inf: node2", False),
        ("group g address app\nclone c disk\ncolocation k inf: g c\nlocation l c -inf: node2", False),
        ("group g app meta target-role=Stopped", False),
    ],
)
def test_only_nodes_that_may_get_a_resource_check_it(text: str, *, is_checked: bool):
    tasks = {(node, task.resource) for node, one in requests_of(f"{BELOW}{APP}\n{text}").items() for task in one.tasks}
    assert (("node2", "app") in tasks) is is_checked


def test_the_agent_gets_what_the_daemon_of_that_node_would_give_it(pair: Pair):
    text = f"{APP} params 2: rule #uname eq node2 port=2 params 1: port=1 word=secret:a\nclone apps app"
    secret = {"secrets/a": "Tr0ub4dor"}
    given = "$1 $OCF_RESKEY_port $SITE $OCF_RESKEY_CRM_meta_clone_max ${#OCF_RESKEY_word} $OCF_RESKEY_word"
    (line,) = pair.told(text, secret, secret | failing(given))
    assert line.rstrip("*").endswith("fails there: validate-all 2 north 2 9 ")


def test_an_agent_without_a_validation_is_no_failure(pair: Pair):
    assert pair.told(APP, {}, {"validation": "exit 3"}) == []
    silent = dict.fromkeys(("fence_test", "ocf/resource.d/test/App"), AGENT.replace("validate-all", "monitor"))
    assert pair.told(f"{APP}\nprimitive pdu stonith:fence_test", silent, silent | {"validation": "exit 1"}) == []


def test_a_missing_agent_is_a_failure(pair: Pair):
    told = pair.told(APP, {}, {"ocf/resource.d/test/App": None})
    assert told[0] == "fails: the validation fails on node2: ocf:test:App is not installed"


def test_a_validation_that_hangs_is_ended_with_its_children(pair: Pair):
    told = pair.told(f"{APP} op validate-all timeout=1s", {}, {"validation": "tail -f /dev/null | cat"})
    assert told[-1] == "unknown: the validation did not finish on node2: it took longer than 1s"


@pytest.mark.parametrize(
    ("setting", "reason", "said"),
    [
        ("datadir=~/data/db", "no data", "not-checked: the validation on node2, which needs disk there"),
        ("a=1", "cannot open [~/data/cert]", "not-checked: the validation on node2, which needs disk there"),
        ("a=1", "bind to 192.0.2.1:80 failed", "not-checked: the validation on node2, which needs address there"),
        ("a=1", "bind to 192.0.2.11:80 failed", "fails: "),
        ("datadir=~/database", "no data", "fails: "),
    ],
)
def test_a_standby_may_lack_what_moves_with_the_service(pair: Pair, setting: str, reason: str, said: str):
    text = f"{BELOW}{APP} params {setting}\ngroup g disk address app"
    assert [line[: len(said)] for line in pair.told(text, {}, failing(reason))] == [said]
    assert pair.told(text, failing(reason), {})[0].startswith("unknown: it runs on node1, but")


def test_a_complaint_that_has_not_kept_the_service_from_running_proves_nothing(pair: Pair):
    assert pair.told(APP, failing("no"), failing("no")) == [
        "unknown: it runs on node1, but the validation fails there: no",
        "unknown: the validation fails on node2: no",
    ]
    assert pair.told(APP, failing("no"), failing("never"))[0] == "fails: the validation fails on node2: never"
    assert pair.told(f"{APP} op validate-all enabled=false", failing("no"), failing("no")) == []


def test_a_volume_waits_for_the_promotion_of_its_disk(pair: Pair):
    text = """\
        primitive disk ocf:test:drbd
        clone disks disk meta promotable=true
        primitive app ocf:test:LVM-activate
        colocation c inf: app disks:Promoted
        """.replace("  ", "")
    assert pair.told(text, {}, failing("no")) == ["not-checked: the validation on node2, which needs disk there (no)"]


@pytest.mark.parametrize(
    "setting", ["action=reboot", "option=off", "pcmk_host_argument=action", "pcmk_validate-all_action=off"]
)
def test_no_parameter_makes_a_fencing_agent_do_something_else(pair: Pair, setting: str):
    shows = {"validation": "grep -E '^(action|option)=' | xargs >&2; exit 1"}
    told = pair.told(f"primitive pdu stonith:fence_test params {setting}", {}, shows)
    assert told == ["fails: the validation fails on node2: action=validate-all"]


@pytest.mark.needs("fence_ipmilan", "fence_sbd")
def test_real_fencing_agents_check_their_parameters(pair: Pair):
    pair.places = replace(pair.places, fence_agents=Path("/usr/sbin"))
    text = """\
primitive bmc stonith:fence_ipmilan params ip=127.0.0.1 ipmitool_path=/bin/false
primitive pill stonith:fence_sbd params devices=~/disk
primitive wrong stonith:fence_ipmilan params ip=127.0.0.1 ipmitool_path=/bin/false method=hammer
"""
    check = pair.check(text, {}, {})
    assert (check.validations, [one.resources for one in check.findings]) == (6, [("wrong",)] * 2)


@pytest.mark.needs("heartbeat:pgsql")
def test_the_real_pgsql_is_not_blamed_for_data_that_is_not_mounted(pair: Pair):
    pair.places = replace(pair.places, ocf_root=Path("/usr/lib/ocf"))
    text = """\
primitive disk ocf:heartbeat:Filesystem params device=none fstype=tmpfs directory=~/data
primitive db ocf:heartbeat:pgsql params pgdata=~/data/db pgctl=/bin/true psql=/bin/true
group g disk db
"""
    found = [one for one in pair.check(text, {}, {}).findings if one.resources == ("db",)]
    assert [(one.node, one.effect.value) for one in found] == [("node1", "unknown"), ("node2", "not-checked")]
