"""Plans for CIBs of Pacemaker: their histories and options say some things that those of hashelld do not."""

from __future__ import annotations

import pytest

from hashell.views.plans.action_text import phrase
from hashelld.cib.xml.status import read_view
from hashelld.model.action import ActionKind
from hashelld.policy.digests import all_digest
from hashelld.policy.plan import plan


NOTHING = all_digest({})
DEVICE = '<primitive id="ilo" class="stonith" type="fence_ilo"/>'
FENCED = '<nvpair id="f" name="stonith-enabled" value="true"/>'
FREE = '<nvpair id="f" name="stonith-enabled" value="false"/>'


def dummy(name: str, inner: str = "") -> str:
    return f'<primitive id="{name}" class="ocf" provider="pacemaker" type="Dummy">{inner}</primitive>'


def remote(name: str) -> str:
    return f'<primitive id="{name}" class="ocf" provider="pacemaker" type="remote"/>'


def meta(name: str, value: str) -> str:
    return f'<meta_attributes id="m-{name}"><nvpair id="mn-{name}" name="{name}" value="{value}"/></meta_attributes>'


def result(
    operation: str, call: int, rc: int = 0, *, interval: int = 0, entry: str = "last_0", number: int = 0, **more: str
) -> str:
    """An entry of the history of a resource."""
    status, expected = ("-1", 0) if call < 0 else ("0", 7 if operation == "monitor" and not interval else 0)
    given = {"op-digest": NOTHING, **{name.replace("_", "-"): value for name, value in more.items()}}
    attributes = "".join(f' {name}="{value}"' for name, value in given.items())
    return (
        f'<lrm_rsc_op id="{{name}}_{entry}" operation="{operation}" interval="{interval}" call-id="{call}"'
        f' rc-code="{rc}" op-status="{status}" transition-key="1:{number or call}:{expected}:abc"{attributes}/>'
    )


def node(name: str, is_online: bool = True, /, **histories: str) -> str:
    state = 'in_ccm="true" crmd="online" join="member"' if is_online else 'in_ccm="false" crmd="offline" join="down"'
    inner = "".join(
        f'<lrm_resource id="{resource}" class="ocf" provider="pacemaker" type="{kind}">{{}}</lrm_resource>'.format(
            text.replace("{name}", resource)
        )
        for resource, text in histories.items()
        for kind in ("remote" if resource.startswith("far") else "Dummy",)
    )
    lrm = f'<lrm id="{name}"><lrm_resources>{inner}</lrm_resources></lrm>'
    return f'<node_state id="{name}" uname="{name}" {state} expected="member">{lrm}</node_state>'


def planned(properties: str, resources: str, *states: str, constraints: str = "", nodes: str = "") -> set[str]:
    """The planned actions in words, without probes and events."""
    members = nodes or '<node id="n1" uname="n1"/><node id="n2" uname="n2"/>'
    view = read_view(
        f'<cib crm_feature_set="3.16.1" have-quorum="1"><configuration><crm_config><cluster_property_set id="p">'
        f"{properties}</cluster_property_set></crm_config><nodes>{members}</nodes><resources>{resources}</resources>"
        f"<constraints>{constraints}</constraints></configuration><status>{''.join(states)}</status></cib>",
        1_700_000_900_000,
    )
    found = (action for action in plan(view).actions if action.kind is not ActionKind.PSEUDO)
    return {text for action in found if not (text := phrase(action)).startswith("probe")}


def test_newer_names_of_properties_count():
    action = '<nvpair id="a" name="fencing-action" value="off"/>'
    assert "fence n2 (off)" in planned(FENCED + action, DEVICE, node("n1"), node("n2", False))
    removed = '<nvpair id="a" name="stop-removed-resources" value="false"/>'
    assert planned(FREE + removed, "", node("n1", old=result("start", 3))) == set()
    assert planned(FREE, "", node("n1", old=result("start", 3))) == {"stop old on n1", "forget old on n1"}


def test_a_watchdog_is_a_means_of_fencing():
    watchdog = '<nvpair id="w" name="have-watchdog" value="true"/>'
    states = node("n1"), node("n2")
    assert planned(FENCED + watchdog, dummy("web"), *states) == {"start web on n1"}
    assert planned(FENCED, dummy("web"), *states) == set()


def test_a_reload_is_not_enough_for_a_start_with_its_own_parameters():
    changed = {"op_force_restart": " state ", "op_restart_digest": NOTHING, "op_digest": "0"}
    trace = '<instance_attributes id="t"><nvpair id="tt" name="trace_ra" value="1"/></instance_attributes>'
    start = '<operations><op id="s" name="start" interval="0">{}</op></operations>'
    states = node("n1", web=result("start", 3, **changed)), node("n2")
    assert planned(FREE, dummy("web", start.format("")), *states) == {"reload-agent web on n1"}
    assert planned(FREE, dummy("web", start.format(trace)), *states) == {"stop web on n1", "start web on n1"}


def test_only_the_record_of_a_failure_is_cleared_when_parameters_changed():
    old = {"op_digest": "0"}
    failed = node("n1", web=result("monitor", 3, 1, entry="last_failure_0", **old)), node("n2")
    assert "clear failures of web on n1" in planned(FREE, dummy("web"), *failed)
    found = node("n1", web=result("monitor", 3, 0, entry="last_0", **old)), node("n2")
    assert "clear failures of web on n1" not in planned(FREE, dummy("web"), *found)


def test_what_a_disabled_monitor_says_of_failures_still_holds():
    op = '<operations><op id="o" name="monitor" interval="15s" enabled="false" on-fail="ignore"/></operations>'
    failure = result("monitor", 4, 1, interval=15000, entry="last_failure_0", op_digest="")
    states = node("n1", web=result("start", 3) + failure), node("n2")
    assert planned(FREE, dummy("web", op), *states) == {"cancel monitor of web on n1 every 15s"}


def test_a_pending_start_is_older_than_the_stop_of_a_later_transition():
    pending = result("start", -1, 193, entry="start_0", number=11)
    for number, is_stopped in ((12, True), (10, False)):
        stop = result("stop", 9, entry="stop_0", number=number)
        planned_here = planned(FREE, dummy("web"), node("n1", web=pending + stop), node("n2", web=result("start", 7)))
        assert ("stop web on n2" not in planned_here) == is_stopped


def test_after_a_failed_migration_a_node_without_history_is_only_probed():
    way = {"migrate_source": "n2", "migrate_target": "n1", "last_rc_change": "1700000100"}
    failed = result("migrate_to", 21, 1, entry="last_failure_0", **way).replace("migrate-", "migrate_")
    vm = dummy("vm", meta("allow-migrate", "true"))
    later = result("start", 25, last_rc_change="1700000200")
    assert planned(FREE, vm, node("n1"), node("n2", vm=failed + later)) == set()


def test_the_history_of_a_primitive_whose_name_is_a_group_now_is_deleted():
    group = f'<group id="box">{dummy("one")}</group>'
    assert "forget box on n1" in planned(FREE, group, node("n1", box=result("stop", 4)), node("n2"))


def test_a_colocation_without_a_score_says_nothing():
    pair = '<rsc_colocation id="c" rsc="a" with-rsc="b"/><rsc_location id="l" rsc="b" node="n2" score="5"/>'
    both = dummy("a") + dummy("b")
    assert planned(FREE, both, node("n1"), node("n2"), constraints=pair) == {"start a on n1", "start b on n2"}


def test_orders_between_fencing_devices_and_other_resources_count():
    first = '<rsc_order id="o" first="net" then="ilo"/>'
    stopped = dummy("net", meta("target-role", "Stopped"))
    states = node("n1"), node("n2")
    assert planned(FENCED, DEVICE + stopped, *states, constraints=first) == set()
    assert planned(FENCED, DEVICE + stopped, *states) == {"start ilo on n1"}


def test_the_connection_to_a_guest_needs_no_location_in_an_opt_in_cluster():
    closed = '<nvpair id="s" name="symmetric-cluster" value="false"/>'
    where = '<rsc_location id="l" rsc="vm" node="n2" score="5"/>'
    found = planned(FREE + closed, dummy("vm", meta("remote-node", "in")), node("n1"), node("n2"), constraints=where)
    assert {"start vm on n2", "start in on n2"} <= found


def test_a_remote_node_that_nobody_can_reach_any_more_is_fenced():
    failed = result("start", 8, 1, entry="last_failure_0")
    nowhere = "".join(f'<rsc_location id="l{n}" rsc="far" node="{n}" score="-INFINITY"/>' for n in ("n1", "n2"))
    known = '<node_state remote_node="true" id="far" uname="far" in_ccm="true" node_fenced="0"/>'
    states = node("n1", far=failed), node("n2"), known
    assert "fence far (reboot)" in planned(FENCED, DEVICE + remote("far"), *states, constraints=nowhere)
    assert "fence far (reboot)" not in planned(FENCED, DEVICE + remote("far"), *states)


@pytest.mark.parametrize(("needed", "home"), [("3000", "n2"), ("10", "n1")])
def test_a_container_needs_the_capacity_of_the_resource_inside_it(needed, home):
    def having(tag: str, name: str, amount: str) -> str:
        return f'<utilization id="{tag}"><nvpair id="{tag}v" name="{name}" value="{amount}"/></utilization>'

    nodes = "".join(
        f'<node id="{name}" uname="{name}">{having(f"u{name}", "memory", free)}</node>'
        for name, free in (("n1", "1000"), ("n2", "5000"))
    )
    inner = dummy("cart", having("c", "memory", needed))
    bundle = f'<bundle id="b"><podman image="i" replicas="1"/><network control-port="3121"/>{inner}</bundle>'
    strategy = '<nvpair id="s" name="placement-strategy" value="utilization"/>'
    found = planned(FREE + strategy, bundle, node("n1"), node("n2"), nodes=nodes)
    assert {f"start b-podman-0 on {home}", "start cart on b-0"} <= found
