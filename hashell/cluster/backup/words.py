"""What a backup holds, for people and for programs. Pure, and without any secret."""

from __future__ import annotations

from collections.abc import Collection

from hashell.cluster.backup.contents import KEYS, RECIPES, SECRETS, WEB, Backup, SavedNode
from hashell.cluster.config_files import CONFIG_NAME
from hashell.planning.holds import Hold, holds_in
from hashell.views.times import local_time
from hashelld.cib.properties import properties
from hashelld.model.wording import counted, shortened
from hashelld.takeover.votes import modes


def made_text(backup: Backup) -> str:
    """When it was made."""
    return local_time(backup.made_ms)


def contents_text(backup: Backup) -> str:
    """Lines of a word and what it is."""
    cib, electorate = backup.configuration, backup.electorate
    paused = ", in maintenance" if properties(cib).is_in_maintenance else ""
    rows = (
        ("cluster", backup.cluster),
        ("made", f"{made_text(backup)} on {backup.made_on}, by hashell {backup.release}"),
        ("configuration", f"{counted(len(cib.objects), 'object')}, version {backup.version}{paused}"),
        ("by agents", shortened(backup.by_agents, 6) if backup.by_agents else ""),
        ("votes", ", ".join(f"{name} {count}" for name, count in sorted(electorate.votes.items()))),
        *([("remote", ", ".join(backup.remotes))] if backup.remotes else ()),
        ("modes", ", ".join(modes(electorate))),
        *((name, _files_text(backup.nodes.get(name))) for name in backup.members),
    )
    width = max(len(name) for name, _ in rows) + 2
    return "\n".join(f"{name:<{width}}{text}" for name, text in rows if text)


def _files_text(saved: SavedNode | None) -> str:
    if saved is None:
        return "MISSING"
    kinds = {KEYS: "key file", SECRETS: "secret", RECIPES: "recipe"}
    counts = (counted(len(saved.named(kind)), thing) for kind, thing in kinds.items() if saved.named(kind))
    return ", ".join((CONFIG_NAME, *counts, *(name for name in WEB if name in saved.files)))


def contents_data(backup: Backup) -> dict[str, object]:
    """The same for programs."""
    return {
        "cluster": backup.cluster,
        "made_ms": backup.made_ms,
        "made_on": backup.made_on,
        "release": backup.release,
        "configuration_version": backup.version,
        "objects": len(backup.configuration.objects),
        "by_agents": list(backup.by_agents),
        "voters": dict(backup.electorate.votes),
        "remote_nodes": list(backup.remotes),
        "modes": list(modes(backup.electorate)),
        "files": {name: sorted(saved.files) for name, saved in backup.nodes.items()},
        "missing": list(backup.missing),
    }


def about_hold(hold: Hold) -> str:
    """The warning that a restore keeps a hold, with the ways out."""
    text = f"{hold.clone} stays held on {hold.node}, which the old cluster had lost as the primary."
    release = f"resource release {hold.clone} {hold.node}"
    if hold.is_copied_by_hand:
        return f"{text} When it has the right data, run: {release}"
    return f"{text} When a primary runs: {hold.command}. If {hold.node} has the right data already: {release}"


def about_agents(backup: Backup, kept: Collection[Hold]) -> str:
    """The warning that facts about data may be out of date; empty if the backup has none but these holds."""
    holds = [
        f"{one.clone} was held on {one.node}, which is not restored: replace any old data there first."
        for one in holds_in(backup.configuration)
        if one not in kept
    ]
    values = (
        f"The backup has what agents knew of the data at {made_text(backup)}: {shortened(backup.by_agents, 6)}. "
        "If another copy has become the newest since, old data would be promoted."
    )
    return " ".join([values, *holds] if backup.by_agents else holds)
