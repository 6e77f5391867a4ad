"""`cluster readiness`, its verdict in `check` and `cluster health`, and the warning when a change makes it worse."""

from __future__ import annotations

import json

import pytest
from msgspec.structs import replace

from hashell.errors import NoSuch
from hashell.outcomes import Checked, CheckState, Message, Planned, Readiness, Table
from hashell.run import run_line
from hashell.status.monitoring.verdict import judge
from hashell.status.overview import report
from hashell.views.as_json import to_json
from hashell.views.render import written
from hashell.views.theme import Theme
from hashelld.model.ids import NodeId
from hashelld.wire.log import Electorate
from hashelld.wire.self_check import SelfCheck
from hashelld.wire.setup import Link, Setup, Timers
from tests.shell.memory import NODES, WEB, Shell


N1, N2, N3 = map(NodeId, NODES)
DEVICE = 'primitive pw stonith:fence_x params pcmk_host_list="node1 node2 node3"\n'
FENCED = WEB.replace("stonith-enabled=false", "stonith-enabled=true") + DEVICE
ONE = Link(address="10.0.0.1", peers=(N2, N3))
TWO = Link(address="10.0.1.1", peers=(N2, N3))
PINNED = "location only web rule -inf: #uname ne node1\n"
AFTER_WEB = PINNED + "order first Mandatory: web apps\n"
ROLES = "primitive db ocf:test:Dummy\nclone ms db meta promotable=true\nlocation lead ms rule $role=Promoted 5: "
HEALTHY = """\
Ready: every service would survive the loss of any one node.

  if this is lost  then                                               back after
* node1            web moves to node2                                 1.7 s
* node2            apps moves to node3                                1.6 s
* node3            services keep running
* link 10.0.0.1    the nodes talk over another link
* link 10.0.1.1    the nodes talk over another link
- device pw        services keep running, but node1, node2 and node3
                   could not be fenced

Time for node1: deadtime 0.6 s, election 0.1 s, fencing 1.0 s.
Not measured yet, assumed to be 1 s each: fencing with pw.
"""


def shell_of(more: str = "", *links: Link) -> Shell:
    shell = Shell(FENCED + more)
    electorate = Electorate(votes={N1: 1, N2: 1, N3: 1})
    setup = Setup(electorate=electorate, timers=Timers(deadtime_ms=600, election_ms=100), links=links or (ONE, TWO))
    setup = replace(setup, checks=dict.fromkeys((N1, N2, N3), SelfCheck()))
    shell.client.status = replace(shell.client.status, setup=setup)
    return shell


def readiness(shell: Shell, names: str = "") -> Readiness:
    found = shell.run(f"cluster readiness {names}")
    assert isinstance(found, Readiness)
    return found


def checked(shell: Shell) -> Checked:
    found = shell.run("check")
    assert isinstance(found, Checked)
    return found


def warnings(shell: Shell, line: str) -> list[str]:
    found = shell.run(line)
    assert isinstance(found, Message | Planned)
    return [one for one in found.warnings if "would not survive" in one]


def test_a_healthy_cluster_is_ready_in_a_few_lines() -> None:
    ran = run_line(shell_of().session, "cluster readiness")
    assert ran.outcome is not None
    assert ran.exit_code == 0
    assert written(ran.outcome, Theme(has_unicode=False)) == HEALTHY


@pytest.mark.parametrize(
    ("more", "service", "why", "advice"),
    [
        (PINNED, "web", "location only forbids node2, node3", "change or delete only"),
        (AFTER_WEB, "apps", "waits for web", "change or delete only"),
        (PINNED + "colocation near inf: apps web", "apps", "must run with web", "change or delete only"),
        (PINNED.replace("only", "cli-ban-web"), "web", "forbids", "resource clear web"),
        (ROLES + "#uname eq node1", "ms", "it has no promotion score", "resource why ms"),
    ],
)
def test_it_says_why_a_service_would_not_come_back_and_what_to_do(
    more: str, service: str, why: str, advice: str
) -> None:
    shell = shell_of(more)
    down = {fate.service: fate for fate in readiness(shell).losses[0].services if fate.kind.is_down}
    assert run_line(shell.session, "cluster readiness").exit_code == 1
    assert why in down[service].why
    assert advice in down[service].advice


def test_failure_counts_and_standby_close_nodes() -> None:
    shell = shell_of("rsc_defaults limits: migration-threshold=1")
    shell.client.fail("web", "node2")
    assert readiness(shell).losses[0].services[0].nodes == ("node3",)
    shell.run("node standby node3")
    fate = next(fate for fate in readiness(shell).losses[0].services if fate.service == "web")
    assert fate.advice == "correct the cause, then run resource cleanup web node2"


def test_with_a_node_missing_the_next_loss_costs_the_quorum() -> None:
    shell = shell_of()
    shell.client.lose("node3")
    found = readiness(shell)
    assert [(one.name, one.text, one.advice) for one in found.losses if one.fails] == [
        (name, "the remaining nodes have no quorum (1 of 3 votes)", "bring node3 back") for name in ("node1", "node2")
    ]
    assert "node3 is not online" in found.notes


def test_the_only_link_does_not_count_but_the_last_of_two_does() -> None:
    assert readiness(shell_of("", ONE)).is_ready
    shell = shell_of("", ONE, replace(TWO, silent=(N2, N3)))
    assert [one.name for one in readiness(shell).losses if one.fails] == ["10.0.0.1"]
    assert {one.kind for one in checked(shell).findings} == {"link", "unprotected"}


def test_a_missing_address_is_named_and_not_the_peers_that_it_hides() -> None:
    shell = shell_of("", ONE, replace(TWO, silent=(N2, N3), is_missing=True))
    assert "node1 does not have its address 10.0.1.1" in readiness(shell).notes
    (found,) = (one for one in checked(shell).findings if one.kind == "link")
    assert found.text == "node1 does not have its address 10.0.1.1, so it cannot use that link"


def test_what_depends_on_a_device_stops_with_it() -> None:
    (loss,) = readiness(shell_of("order first Mandatory: pw web"), "pw").losses
    assert [(fate.service, fate.kind.value) for fate in loss.services] == [("web", "down")]


def test_a_user_with_limited_rights_gets_an_answer_without_times() -> None:
    shell = Shell(FENCED)
    quorum = replace(shell.client.status.quorum, voters={N1: 2, N2: 1, N3: 1}, modes=("auto_tie_breaker node2",))
    shell.client.status = replace(shell.client.status, quorum=quorum, is_restricted=True)
    found = readiness(shell)
    assert found.is_ready
    assert {one.after_ms for one in found.losses} == {None}
    assert any("access rights hide" in note for note in found.notes)


def test_without_quorum_and_for_an_unknown_name_there_is_no_plan() -> None:
    shell = shell_of()
    with pytest.raises(NoSuch, match="did you mean 'node"):
        shell.run("cluster readiness nod1")
    shell.client.status = replace(shell.client.status, quorum=replace(shell.client.status.quorum, has_quorum=False))
    assert readiness(shell).verdict == "Not ready: the cluster has no quorum now (3 of 3 votes)."


def test_json_has_each_service_with_its_node_and_time() -> None:
    loss = json.loads(to_json(readiness(shell_of(), "node1")))["losses"][0]
    assert (loss["kind"], loss["survival"], loss["after_ms"]) == ("node", "survives", 1_700)
    assert [(one["service"], one["kind"]) for one in loss["services"]] == [("web", "moves")]


def test_many_services_are_summed_up_within_80_columns() -> None:
    many = "".join(f"primitive r{n} ocf:test:Dummy\nlocation l{n} r{n} rule -inf: #uname ne node1\n" for n in range(40))
    lines = written(readiness(shell_of(many)), Theme()).splitlines()
    assert len(lines) < 35
    assert max(map(len, lines)) <= 80


def test_check_and_health_have_the_verdict_and_say_each_thing_once() -> None:
    assert written(checked(shell_of()), Theme()).splitlines()[1] == HEALTHY.splitlines()[0]
    shell = shell_of(AFTER_WEB)
    found = checked(shell)
    assert found.state is CheckState.WARNING
    assert sorted(one.resource for one in found.findings) == ["apps", "web"]
    assert "apps would not survive the loss of node1" in found.summary
    health = shell.run("cluster health")
    assert isinstance(health, Table)
    assert health.note == readiness(shell).verdict == "Not ready: the cluster would not survive the loss of node1."


def test_check_is_not_ok_for_what_it_had_no_time_to_examine() -> None:
    found = judge(report(shell_of().session, is_thorough=True, within_ms=0))
    assert (found.state, [one.kind for one in found.findings]) == (CheckState.WARNING, ["unexamined"])
    assert found.readiness == "Readiness unknown: 6 of 6 losses were not examined."


def test_a_change_that_makes_it_worse_is_warned_of_once() -> None:
    shell = shell_of()
    assert warnings(shell, "resource ban web node2") == []
    said = warnings(shell, "node standby node3 --dry-run")
    assert said == warnings(shell, "node standby node3")
    assert [one.partition(":")[0] for one in said] == ["with this change, web would not survive the loss of node1"]
    assert warnings(shell, "configure property batch-limit=5") == []
    assert warnings(shell, "node online node3") == []


def test_commit_warns_when_the_draft_makes_it_worse() -> None:
    shell = shell_of()
    shell.enter("configure")
    shell.run(PINNED.strip())
    assert len(warnings(shell, "commit")) == 1


def test_a_service_that_is_down_already_is_not_said_to_survive() -> None:
    found = readiness(shell_of("location nowhere web rule -inf: defined #uname\n"))
    assert (found.is_ready, found.summary) == (False, "web is down already")
    assert "web is down already; see: status" in found.notes
    shell = shell_of()
    shell.run("resource stop web")
    assert readiness(shell).summary == "every service would survive the loss of any one node"


def test_a_negative_score_that_a_colocation_outweighs_exposes_nothing() -> None:
    shell = shell_of(
        "primitive a ocf:test:Dummy\nprimitive b ocf:test:Dummy\nclone all b\n"
        "location far a rule -50: #uname ne node3\ncolocation near 100: a all\n"
    )
    assert readiness(shell).is_ready
    assert checked(shell).state is CheckState.OK


def test_health_names_what_no_monitor_looks_at() -> None:
    shell = shell_of(
        "primitive blind ocf:test:Dummy\n"
        "primitive seen ocf:test:Dummy op monitor interval=5s\n"
        "primitive db ocf:test:Dummy op monitor interval=5s\nclone ms db meta promotable=true\n"
        "location lead ms rule $role=Promoted 5: defined #uname\n"
    )
    (found,) = (one for one in report(shell.session, is_thorough=True).findings if "not watched" in one.text)
    assert {"blind", "seen", "db", "pw"} & set(found.resources) == {"blind", "db"}
    assert checked(shell).state is CheckState.OK
