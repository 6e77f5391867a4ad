"""Does the cluster that `cluster init` is to create exist already? All machines decide, not only this one. Pure."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from hashell.cluster.init.checks import is_same_cluster, original_of
from hashell.cluster.init.facts import Facts
from hashell.cluster.init.steps import InitPlan
from hashell.cluster.instances import is_of_cluster
from hashell.errors import Refused
from hashelld.model.wording import listed, stated


def with_files(plan: InitPlan, facts: Mapping[str, Facts]) -> list[str]:
    """The nodes that have a file of this cluster and a key in common with this node. Empty if this one has no files."""
    holders = _holders(plan, facts, is_same_cluster)
    own_keys = facts[plan.own].keys if plan.own in holders else frozenset()
    return [node for node in holders if facts[node].keys & own_keys and not original_of(node, facts[node])]


def question_before_overwriting(plan: InitPlan, facts: Mapping[str, Facts], *, is_forced: bool) -> str:
    """What the user has to agree to before the other nodes get new files; `Refused` if they must keep theirs."""
    kept = with_files(plan, facts)
    apart = [node for node in _holders(plan, facts, is_of_cluster) if node not in (*kept, plan.own)]
    apart = [node for node in apart if not facts[node].keys & facts[plan.own].keys]
    running = [node for node, one in facts.items() if one.is_running and node not in kept]
    if running and not apart:
        raise Refused(
            f"Nothing was changed: hashelld runs on {listed(running)} with the files of another cluster, or of other "
            "nodes. To set up a fresh machine for it: cluster replace NODE. To give it up: stop it, and add --force."
        )
    if not apart or (plan.text and not running):  # In a move from Pacemaker, these are files of an earlier move.
        return ""
    found = f"{stated(apart, 'has')} the cluster {plan.name} already, with a key that {plan.own} lacks"
    if running or not is_forced:
        raise exists_elsewhere(found, plan.own, next((node for node in running if node in apart), apart[0]))
    return f"{found}. Replace the key and the file there?"


def exists_elsewhere(found: str, own: str, other: str) -> Refused:
    """The refusal for a machine that lacks the files of a cluster which `other` has."""
    return Refused(
        f"Nothing was changed: {found}.\n"
        f"If {own} was reinstalled, run this on a running node, such as {other}: hashell cluster replace {own}\n"
        "If the cluster does not run, get its token there with cluster token, and use cluster join here.\n"
        "To give that cluster up, stop hashelld on all its nodes, and add --force."
    )


def _holders(plan: InitPlan, facts: Mapping[str, Facts], fits: Callable[[str, str], bool]) -> list[str]:
    """An arbiter's instance was chosen because it is that of this cluster, so its file is not looked at again."""
    instances = {member.name for member in plan.members if plan.service_of(member).instance}
    toml = plan.toml
    return [node for node, one in facts.items() if one.keys and (node in instances or fits(one.config, toml))]
