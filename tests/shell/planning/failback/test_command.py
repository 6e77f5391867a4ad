"""`failback`, `resource failback RESOURCE` and `node online --failback`."""

from __future__ import annotations

import json

import pytest
from msgspec.structs import replace

from hashell.errors import Failed, Refused, TimedOut, Unreachable
from hashell.grammar.bind import Call, call_of
from hashell.grammar.completion.complete import complete
from hashell.outcomes import Message, Planned
from hashell.planning.failback.away import temporary_constraints
from hashell.views.as_json import to_json
from hashelld.cib.view import ClusterView
from hashelld.model.history import NodeStatus
from hashelld.model.ids import NodeId
from hashelld.policy.plan import plan
from hashelld.policy.simulate import carry_out
from hashelld.wire import client as wire
from tests.shell.conftest import Run
from tests.shell.planning.failback.scene import APPS, BASE, DB, WEB, Cluster, TimedClient


VIP = "primitive vip ocf:test:Dummy\n"


def after_standby(text: str, base: str = BASE) -> Cluster:
    cluster = Cluster(text, base)
    cluster.visit_standby("node1")
    return cluster


@pytest.mark.parametrize("line", ["failback", "failback web", "resource failback web", "failback --node node1 --wait"])
@pytest.mark.parametrize("stickiness", ["1000", "INFINITY"])
def test_it_moves_home_and_leaves_the_configuration_as_it_was(line: str, stickiness: str):
    cluster = after_standby(WEB, BASE.replace("1000", stickiness))
    before = cluster.client.cib
    assert cluster.said(line) == "web is back on node1, after an outage of 0 ms."
    assert cluster.places("web") == ["node1"]
    assert cluster.client.cib == before
    assert cluster.said("failback") == "Nothing to do: no resource is away from home."


@pytest.mark.parametrize(
    ("stickiness", "more"), [("1000", ["web stays where it is; failback moves it home."]), ("0", [])]
)
def test_the_end_of_a_standby_names_what_stays_away(stickiness: str, more: list[str]):
    cluster = Cluster(WEB, BASE.replace("1000", stickiness), answers=True)
    cluster.said("node standby node1")
    assert cluster.said("node online node1").split("\n") == ["node1 is online again.", *more]


def test_help_explains_it():
    assert "A resource's home is the node" in " ".join(Cluster(WEB).run("help failback").text.split())


def test_a_member_stands_for_its_group_which_does_not_go_back_and_forth():
    cluster = after_standby(APPS)
    assert cluster.said("failback queue").startswith("apps is back on node1")
    assert cluster.said("failback apps") == "Nothing to do: apps is at home."


def test_only_what_is_named_moves():
    cluster = after_standby(WEB + APPS + "location apps-home apps 100: node1\n")
    assert cluster.said("failback --node node2") == "Nothing to do: no resource is away from node2."
    cluster.run("failback apps")
    assert cluster.homes() == {"web": "node1"}


def test_a_dry_run_shows_what_moves_along_and_what_restarts():
    more = "primitive app ocf:test:Dummy\nlocation app-home app 100: node3\norder then Mandatory: web app\n"
    cluster = after_standby(WEB + VIP + more + "colocation together inf: vip web\n")
    version = cluster.client.version
    planned = cluster.run("failback web --dry-run")
    assert isinstance(planned, Planned)
    assert {(one.verb, one.resource, one.to) for one in planned.changes} == {
        ("move", "web", "node1"),
        ("move", "vip", "node1"),
        ("restart", "app", None),
    }
    assert {"it prefers node1", "it must run with web"} <= {one.reason for one in planned.changes}
    assert cluster.client.version == version
    assert "app was interrupted for" in cluster.said("failback vip")
    assert cluster.away() == ()


def test_programs_get_what_moved_and_the_outage():
    data = json.loads(to_json(after_standby(WEB).run("failback --json")))["data"]
    assert [(one["resource"], one["node"], one["home"]) for one in data["moved"]] == [("web", "node2", "node1")]
    assert data["outages"] == [{"resource": "web", "outage_ms": 0, "is_exact": True}]


def test_a_home_that_is_not_ready_is_refused_with_advice():
    cluster = Cluster(WEB)
    cluster.run("node standby node1")
    with pytest.raises(Refused) as refusal:
        cluster.run("failback")
    assert str(refusal.value).splitlines() == [
        "web runs on node2 and cannot go home to node1:",
        "  node1 is in standby.",
        "  Next: node online node1 --failback",
    ]


def test_the_advice_for_a_failure_limit_works():
    cluster = Cluster(WEB.replace("Dummy", "Dummy meta migration-threshold=2"))
    cluster.client.fail("web", "node1", 2)
    cluster.client.settle()
    with pytest.raises(Refused, match=r"failure limit.*migration-threshold 2\)\.\n  Next: resource cleanup web node1"):
        cluster.run("failback web")
    cluster.run("resource cleanup web node1")
    cluster.run("failback web")
    assert cluster.places("web") == ["node1"]


def test_what_is_ready_moves_and_the_constraints_of_the_user_stay():
    cluster = after_standby(WEB + VIP + "location vip-home vip 100: node1\n")
    cluster.run("resource ban vip node1")
    cluster.run("resource ban web node3")
    before = cluster.client.cib
    said = cluster.run("failback")
    assert isinstance(said, Message)
    assert said.is_bad
    assert "vip is banned from node1" in said.text
    assert cluster.places("web") == ["node1"]
    assert cluster.client.cib == before


def test_a_move_that_is_kept_is_not_undone():
    cluster = Cluster(WEB)
    cluster.run("resource move web node3 --keep")
    assert "web stays on node3 after resource move, until: resource clear web" in cluster.said("failback")


def test_a_move_that_has_had_no_effect_is_not_said_to_hold_the_resource():
    cluster = Cluster(f"{WEB}location only web inf: node1\nlocation cli-prefer-web web inf: node3\n")
    assert cluster.places("web") == ["node1"]
    assert "stays on node3" not in cluster.said("failback")


def test_it_is_refused_if_another_service_would_run_nowhere():
    more = "location only vip rule -inf: #uname ne node1\ncolocation apart -inf: vip web\n"
    cluster = Cluster(WEB + VIP.replace("Dummy", "Dummy meta critical=false resource-stickiness=0") + more)
    cluster.run("resource move web node2")
    assert cluster.places("vip") == ["node1"]
    with pytest.raises(Refused, match="vip would then run nowhere"):
        cluster.run("failback web")


def test_it_is_refused_if_the_resource_would_bounce_back():
    cluster = Cluster(WEB.replace("Dummy", "Dummy meta resource-stickiness=0") + VIP + "colocation near 500: web vip\n")
    cluster.run("configure location vip-home vip 1000: node1")
    cluster.visit_standby("node1")
    cluster.run("resource meta vip set resource-stickiness 5000")
    cluster.visit_standby("node1")
    with pytest.raises(Refused, match="would move it away again at once"):
        cluster.run("failback web")
    cluster.run("failback")
    assert cluster.places("web") == cluster.places("vip") == ["node1"]


class RatingClient(TimedClient):
    """Its agent gives the promoted instance of db the score 10, and the others 5."""

    def settle(self) -> None:
        for _round in range(2):
            super().settle()
            self.views = tuple(
                replace(one, status=replace(one.status, attributes=_scores(one.status))) for one in self.views
            )
        super().settle()


def _scores(status: NodeStatus) -> dict[str, str]:
    results = [one for one in status.operations if one.resource == "db" and not one.interval_ms]
    last = max(results, key=lambda one: one.call).operation if results else "stop"
    return {} if last in ("stop", "monitor") else {"master-db": "10" if last == "promote" else "5"}


@pytest.mark.parametrize("stickiness", ["1000", "INFINITY"])
def test_a_promoted_role_goes_home_with_its_address(stickiness: str):
    cluster = Cluster("")
    text = BASE.replace("1000", stickiness) + DB + VIP + "colocation writable inf: vip dbs:Promoted\n"
    cluster.client = cluster.session.client = RatingClient(text)
    (home,) = cluster.places("db", "Promoted")
    cluster.visit_standby(home)
    assert cluster.places("vip") != [home]
    assert cluster.said("failback dbs").startswith(f"dbs is promoted on {home} again, after an outage of")
    assert cluster.places("db", "Promoted") == cluster.places("vip") == [home]
    assert cluster.away() == ()


def test_an_instance_of_a_clone_goes_home():
    cluster = after_standby(VIP + "clone copies vip meta clone-max=2\n")
    cluster.run("failback")
    assert cluster.places("vip") == ["node1", "node2"]
    assert cluster.away() == ()


@pytest.mark.parametrize("how", ["", "for reboot"])
def test_a_node_comes_online_with_what_is_at_home_there(how: str):
    cluster = Cluster(WEB + VIP + "location vip-home vip 100: node3\n")
    cluster.visit_standby("node3")
    cluster.run(f"node standby node1 {how}")
    planned = cluster.run("node online node1 --failback --dry-run")
    assert isinstance(planned, Planned)
    assert [(one.resource, one.to) for one in planned.changes] == [("web", "node1")]
    assert cluster.places("web") != ["node1"]
    assert cluster.said("node online node1 --failback").startswith("node1 is online again.\nweb is back on node1")
    assert cluster.homes() == {"vip": "node3"}


class TroubledClient(TimedClient):
    """While the constraints of a failback exist, the start at home fails, or the shell gets an error."""

    error: BaseException | None = None
    is_slow = False
    is_cut_off = False

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        if temporary_constraints(self.cib):
            if self.is_cut_off:
                raise Unreachable("hashelld does not answer.")
            if self.error is not None:
                error, self.error = self.error, None
                raise error
            if self.is_slow and isinstance(request, wire.GetStatus):
                return replace(super().ask(request), phase="executing", in_flight=("web_start_0@node1",))
        return super().ask(request, timeout_ms)


def troubled(kind: type[TroubledClient] = TroubledClient) -> tuple[Cluster, TroubledClient]:
    cluster, client = Cluster(""), kind(BASE + WEB)
    cluster.client = cluster.session.client = client
    cluster.visit_standby("node1")
    return cluster, client


def test_ctrl_c_leaves_no_constraint():
    cluster, client = troubled()
    client.error = KeyboardInterrupt()
    with pytest.raises(KeyboardInterrupt):
        cluster.run("failback")
    assert not temporary_constraints(client.cib)


def test_a_time_out_leaves_no_constraint():
    cluster, client = troubled()
    client.is_slow = True
    with pytest.raises(TimedOut, match="its constraints were deleted"):
        cluster.run("failback --wait 20ms")
    assert not temporary_constraints(client.cib)


def test_a_constraint_that_cannot_be_deleted_ends_by_itself_and_the_next_failback_deletes_it():
    cluster, client = troubled()
    client.is_cut_off = True
    with pytest.raises(Failed, match="They have no effect after"):
        cluster.run("failback")
    client.is_cut_off = False
    assert temporary_constraints(client.cib)
    client.pass_time(600_000)
    cluster.visit_standby("node1")
    assert cluster.places("web") != ["node1"], "the constraint does not draw it back any more"
    cluster.run("failback")
    assert not temporary_constraints(client.cib)


class FailingClient(TroubledClient):
    def settle(self) -> None:
        if temporary_constraints(self.cib):
            view = ClusterView(cib=self.cib, nodes=self.views, now_ms=self.now_ms, dc=NodeId("node1"))
            self.views = carry_out(view, plan(view), {"web_start_0@node1": 1}).nodes
        super().settle()


def test_a_start_that_fails_at_home_is_reported_and_the_resource_runs_elsewhere():
    cluster, client = troubled(FailingClient)
    with pytest.raises(Failed, match=r"The failback of web to node1 has failed. It runs on node2.\n  web: start"):
        cluster.run("failback")
    assert not temporary_constraints(client.cib)


def test_without_quorum_it_is_refused():
    cluster = after_standby(WEB)
    cluster.client.status = replace(
        cluster.client.status, quorum=replace(cluster.client.status.quorum, has_quorum=False)
    )
    with pytest.raises(Refused, match="no quorum"):
        cluster.run("failback")


def test_in_a_file_it_is_refused(run: Run):
    code, _out, err = run("failback")
    assert code == 1
    assert "needs a running cluster" in err


@pytest.mark.parametrize("word", ["f", "fa", "fail"])
def test_the_abbreviations_of_failcount_stay(word: str):
    call = call_of(f"resource {word} web show", Cluster(WEB).session)
    assert isinstance(call, Call)
    assert call.command.name == "failcount"


def test_tab_begins_with_what_is_away():
    cluster = after_standby(VIP + "location vip-home vip 100: node3\n" + WEB)
    assert [one.text for one in complete("failback ", 9, cluster.session)] == ["web", "vip"]
