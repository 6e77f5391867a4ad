"""What a plan tells agents in `OCF_RESKEY_CRM_meta_*`. The values are those of Pacemaker 2.1.5."""

from __future__ import annotations

from textwrap import dedent

from hashelld.policy.plan import plan
from tests.build import cluster


def metas(description: str) -> dict[str, dict[str, str]]:
    return {action.label: action.meta for action in plan(cluster(dedent(description))).actions}


def test_an_agent_gets_all_options_of_its_operation():
    told = metas("""
        cluster nodes=n1
          op_defaults record-pending=true own-option=x
          primitive web ocf:heartbeat:Dummy op monitor interval=10s timeout=1min start-delay=1s
    """)
    assert {"record_pending": "true", "own_option": "x"}.items() <= told["web_start_0@n1"].items()
    in_ms = {"own_option": "x", "interval": "10000", "timeout": "60000", "start_delay": "1000"}
    assert in_ms.items() <= told["web_monitor_10000@n1"].items()


def test_the_key_of_a_notification_after_an_action_names_its_end():
    told = metas("""
        cluster nodes=n1
          primitive db ocf:heartbeat:Dummy
          clone dbs db meta notify=true
    """)["db_post_notify_start_0@n1"]
    assert (told["notify_operation"], told["notify_key_operation"]) == ("start", "running")


def test_a_probe_gets_the_defaults_of_operations():
    told = metas("""
        cluster nodes=n1
          op_defaults own-option=x
          primitive web ocf:heartbeat:Dummy op monitor interval=10s timeout=1min
        node n1 unprobed
    """)
    assert {"own_option": "x", "timeout": "60000"}.items() <= told["web_monitor_0@n1"].items()


def test_no_start_is_announced_before_the_probe_has_shown_that_it_is_needed():
    description = """
        cluster nodes=n1,n2
          primitive db ocf:heartbeat:Dummy
          clone dbs db meta notify=true
        active db on n1
        node n2 unprobed
    """
    actions = plan(cluster(dedent(description))).actions
    labels = [action.label for action in actions]
    assert labels.index("db_monitor_0@n2") in actions[labels.index("db_pre_notify_start_0@n1")].after


def test_a_demote_is_told_that_the_promoted_monitor_blocks():
    told = metas("""
        cluster nodes=n1
          primitive db ocf:heartbeat:Stateful op monitor interval=10s role=Promoted on-fail=block
          clone dbs db meta promotable=true target-role=Stopped
        promoted db on n1
    """)
    assert told["db_demote_0@n1"]["on_fail"] == "block"


def test_the_key_of_a_notification_after_fencing_says_so():
    told = metas("""
        cluster nodes=n1,n2 fencing=yes
          primitive db ocf:heartbeat:Dummy
          clone dbs db meta notify=true
        active db on n1 n2
        node n2 unclean
    """)["db_post_notify_stop_0@n1"]
    assert (told["notify_operation"], told["notify_key_operation"]) == ("stop", "stonith")
