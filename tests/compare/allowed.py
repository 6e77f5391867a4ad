"""The differences that hashelld has on purpose. Each is a row of the table in hashelld-agent-interface(7)."""

from __future__ import annotations

import re
from collections.abc import Callable

from hashelld.model.history import OCF_RUNNING_PROMOTED
from tests.compare.judge import ABSENT, Difference
from tests.compare.trace import KILLED


ALWAYS_SET = {"CRM_meta_name", "CRM_meta_interval", "CRM_meta_op_target_rc", "CRM_meta_interleave"}
ALWAYS_SET |= {
    "CRM_meta_start_failure_is_fatal",
    "OCF_CHECK_LEVEL",
    "OCF_RESKEY_OCF_CHECK_LEVEL",
    "CRM_meta_final_stop",
}


def _is_always_set(found: Difference) -> bool:
    return found.kind == "variable" and found.subject in ALWAYS_SET and found.theirs == ABSENT


def _is_node_id(found: Difference) -> bool:
    return found.subject == "CRM_meta_on_node_uuid" and found.ours == f"node{found.theirs}"


def _is_feature_set(found: Difference) -> bool:
    return found.subject.endswith("feature_set") and found.ours == "3.16.2"


def _lacks_void_notifications(found: Difference) -> bool:
    return found.kind == "calls" and _agree(_words(found.ours), _words(found.theirs))


def _agree(ours: list[str], theirs: list[str]) -> bool:
    """Are the calls the same, if Pacemaker's lose some notifications of actions that then did not happen?"""
    left = list(ours)
    for at in reversed(range(len(theirs))):
        if left[-1:] == [theirs[at]]:
            left.pop()
        elif not _is_void(theirs[at], theirs[at + 1 :]):
            return False
    return not left


def _is_void(call: str, later: list[str]) -> bool:
    when, _, action = call.partition("=")[0].partition("-")
    following = next((word for word in later if word.partition("=")[0].rpartition("-")[2] == action), call)
    return when == "pre" and following.startswith("pre-")


def _has_one_more_probe(found: Difference) -> bool:
    first, *others = _words(found.ours) or [""]
    return found.kind == "calls" and first.partition("=")[0] == "probe" and _agree(others, _words(found.theirs))


def _is_probe_after_crash(found: Difference) -> bool:
    return _has_one_more_probe(found) and found.step == f"crash {found.subject.split()[1]}"


def _is_probe_after_cleanup(found: Difference) -> bool:
    return _has_one_more_probe(found) and found.step.startswith("hashell resource cleanup ")


def _is_managed_again(found: Difference) -> bool:
    if not _has_one_more_probe(found):
        return False
    resource, *_, node = found.subject.split()
    if found.step == "repair":
        return bool(re.search(rf"primitive {resource.partition(':')[0]}% .*on-fail=block", found.configuration))
    ends = rf"maintenance-mode=false|node ready {node}|resource maintenance \S+ off|resource manage \S+"
    return bool(re.search(rf" ({ends})$", found.step))


def _looks_for_a_migration(found: Difference) -> bool:
    if not _has_one_more_probe(found):
        return False
    may_migrate = re.search(rf"primitive {found.subject.partition(' ')[0]}% .*allow-migrate=true", found.configuration)
    has_other_nodes = found.outcome.fenced or found.step.startswith(("stop", "start", "crash"))
    return bool(may_migrate and has_other_nodes)


def _spares_a_renumbering(found: Difference) -> bool:
    """Does an instance only start on hashelld, while Pacemaker also restarts a healthy one of the same clone?"""
    if found.kind not in ("calls", "variable", "answer") or found.step.startswith(("break", "configure")):
        return False
    resource = found.during.split()[2] if found.during else found.subject.split()[0]
    ours, theirs = (
        [(call.action, call.node) for call in calls if call.resource == resource and call.action in ("start", "stop")]
        for calls in (found.outcome.calls, found.their_calls)
    )
    if len(ours) != 1 or len(theirs) != 3 or ours[0][0] != "start":
        return False
    restarted = theirs[0][1]
    return restarted != ours[0][1] and set(theirs) == {("stop", restarted), ("start", restarted), *ours}


def _reloads_every_instance(found: Difference) -> bool:
    if (found.kind, found.ours, found.theirs) != ("calls", "reload-agent", ABSENT):
        return False
    return any((call.resource, call.action) == (found.subject.split()[0], "reload-agent") for call in found.their_calls)


def _plans_to_promote_again(found: Difference) -> bool:
    node = found.ours.rpartition("@")[2]
    has_failed = any(call.action == "promote" and call.node == node and call.code for call in found.outcome.calls)
    return found.subject.startswith("CRM_meta_notify_promote_") and has_failed


def _monitors_again(found: Difference) -> bool:
    """Does only hashelld monitor a primary that Pacemaker has just demoted and promoted again?"""
    if (found.kind, found.theirs) != ("monitors", ABSENT):
        return False
    promoted = (call for call in found.outcome.calls if (call.action, call.code) == ("monitor", OCF_RUNNING_PROMOTED))
    instances = {one.instance for one in promoted if found.subject == f"{one.resource}.{one.interval_ms} on {one.node}"}
    theirs = [call.action for call in found.their_calls if call.instance in instances]
    return [action for action in theirs if action in ("demote", "stop", "promote")] == ["demote", "promote"]


def _is_unset_parameter(found: Difference) -> bool:
    return "--get-parameter" in found.subject and (found.ours, found.theirs) == ("exit 105", "exit 0")


def _is_unknown_attribute(found: Difference) -> bool:
    return "attrd_updater" in found.subject and (found.ours, found.theirs) == ("exit 105", "exit 78")


def _is_reason(found: Difference) -> bool:
    is_timeout = found.ours.startswith("timed out") and "did not complete" in found.theirs
    return found.subject.endswith(" exitreason") and (is_timeout or not found.theirs)


def _is_own_instance(found: Difference) -> bool:
    action, _, instance = found.during.partition(" of ")
    return bool(action) and found.subject.startswith(f"crm_mon instance {instance.replace(' on ', ' ')} ")


def _is_under_way(found: Difference) -> bool:
    is_unnoticed = found.ours in ("Starting", "Stopping") and found.theirs in ("Started", "Unpromoted")
    is_demoting = found.during.startswith("demote ") and (found.theirs == ABSENT or found.ours == "Demoting")
    return _is_own_instance(found) and (is_unnoticed or is_demoting)


def _is_recovering(found: Difference) -> bool:
    is_coming_up = found.during.startswith(("start ", "promote "))
    return is_coming_up and _is_own_instance(found) and found.subject.endswith(" failed") and found.ours == "false"


def _is_source_of_migration(found: Difference) -> bool:
    if (
        found.kind != "answer"
        or not found.during.startswith("stop ")
        or not any(call.action == "migrate_from" for call in found.outcome.calls)
    ):
        return False
    return "--locate" in found.subject or found.subject.endswith("nodes_running_on") or _is_own_instance(found)


def _is_earlier_failure(found: Difference) -> bool:
    told = re.fullmatch(r"failure (\S+)_monitor_\d+ (\S+) \w+", found.subject)
    if told is None or found.theirs != ABSENT:
        return False
    return any(
        re.search(rf'op_key="{told[1]}_\w+_0" node="{told[2]}"', text) for text in found.outcome.answers.values()
    )


def _is_confirmation(found: Difference) -> bool:
    return found.kind == "command" and found.ours == re.sub(
        r"(Deleted \w+ attribute|Set '\w+' option): [^|]*\| ", "", found.theirs
    )


def _spares_a_restart(found: Difference) -> bool:
    is_probing = found.step.startswith(("hashell resource cleanup", "hashell resource refresh"))
    theirs = [word for word in _words(found.theirs) if word not in ("stop", "start")]
    is_restart = [word for word in _words(found.theirs) if word not in theirs] == ["stop", "start"]
    return found.kind == "calls" and is_probing and is_restart and _words(found.ours) == theirs


def _is_ended_by_fencing(found: Difference) -> bool:
    node = found.subject.rpartition(" ")[2]
    ours = _words(found.ours.removesuffix(f"={KILLED}"))
    return found.kind == "calls" and node in found.outcome.fenced and ours == _words(found.theirs)[: len(ours)]


def _is_pending_in_maintenance(found: Difference) -> bool:
    is_in_maintenance = any('maintenance-mode="true"' in text for text in found.outcome.answers.values())
    return is_in_maintenance and found.subject == f"node {found.step.removeprefix('stop ')} pending"


def _words(calls: str) -> list[str]:
    return [] if calls == ABSENT else calls.split()


ALLOWED: dict[str, Callable[[Difference], bool]] = {
    "More variables": _is_always_set,
    "Node ID": _is_node_id,
    "Feature set": _is_feature_set,
    "Fewer notifications": _lacks_void_notifications,
    "Lists of a whole recovery": lambda found: found.kind == "old list",
    "Failed promotion": _plans_to_promote_again,
    "Monitor after on-fail=demote": _monitors_again,
    "Cleanup": _is_probe_after_cleanup,
    "Managed again": _is_managed_again,
    "Search for a migration": _looks_for_a_migration,
    "Instances stay": _spares_a_renumbering,
    "Reload of a clone": _reloads_every_instance,
    "Unset parameter": _is_unset_parameter,
    "Unknown attribute": _is_unknown_attribute,
    "Reason of a failure": _is_reason,
    "Action under way": _is_under_way,
    "Recovery under way": _is_recovering,
    "End of a migration": _is_source_of_migration,
    "Earlier failure": _is_earlier_failure,
    "Confirmations": _is_confirmation,
    "No restart for a probe": _spares_a_restart,
    "Fencing at once": _is_ended_by_fencing,
    "Name of a ban": lambda found: found.subject.startswith("ban ") and found.theirs == f"{found.ours}-rule",
    "Daemon that ends in maintenance": _is_pending_in_maintenance,
    "Killed daemon": _is_probe_after_crash,
}
"""By the first cell of its row: how to know the difference."""


def is_allowed(difference: Difference) -> bool:
    return any(matches(difference) for matches in ALLOWED.values())
