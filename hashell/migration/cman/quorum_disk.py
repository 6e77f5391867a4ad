"""The quorum disk of cluster.conf (quorumd), and its heuristics."""

from __future__ import annotations

from typing import Final

from hashell.migration.membership import PINGS, Disk, Membership, pinged_by
from hashell.migration.names import Names
from hashell.migration.reasons import LOGS
from hashell.migration.tags import Tag
from hashelld.config.quorum_disk import TKO_HIGHEST, TKO_MIN
from hashelld.model.number import is_number


_UNKNOWN_PATH: Final = "/dev/disk/by-id/REPLACE-WITH-THE-DISK-"


def read_disk(disk: Tag, membership: Membership, *, is_pair: bool) -> None:
    """Add the disk and the ping nodes to the membership. `is_pair`: the file has two_node."""
    _heuristics(disk, membership)
    disk.ignore(LOGS, "log_level", "log_facility", "status_file")
    disk.ignore("this concerns the process of qdiskd", "scheduler", "priority", "use_uptime", "cman_label")
    path, label = disk.get("device"), disk.get("label")
    if is_pair:
        text = "a quorum disk and two_node exclude each other; two_node is kept, but an arbiter is safer"
        disk.entry.notice(f"quorumd {label or path}: {text}")
        disk.ignore("the quorum disk is left out", "label", "device", "interval", "tko", "votes", "master_wins")
        return
    if path:
        disk.ignore("the device is named", "label")
    else:
        text = (
            "this does not identify the device: "
            f"set the path in quorum.disk of hashelld.toml (mkqdisk -f {label} finds it)"
        )
        disk.notice("label", text)
    if disk.get("votes") != "1":
        disk.notice("votes", "the quorum disk has one vote, so it does not keep a single node of many quorate")
    disk.ignore("the quorum disk has one vote, and either node can get it", "votes", "master_wins")
    interval_s, tko = disk.take_number("interval"), disk.take_number("tko")
    if tko is not None and not TKO_MIN <= tko <= TKO_HIGHEST:
        tko = min(max(tko, TKO_MIN), TKO_HIGHEST)
        disk.notice("tko", f"it becomes {tko}: hashelld needs {TKO_MIN} to {TKO_HIGHEST}", warns=False)
    timers = (f" --interval {interval_s}s" if interval_s else "") + (f" --tko {tko}" if tko else "")
    command = f"hashell cluster qdisk create {path or 'DEVICE'} --cluster {membership.cluster}{timers}"
    disk.entry.notice(f"when the old cluster has stopped, create the quorum disk again: {command}")
    membership.disk = Disk(
        path=disk.take("device") or _UNKNOWN_PATH + Names().new(label),
        interval_ms=interval_s * 1000 if interval_s else None,
        tko=tko,
    )


def _heuristics(disk: Tag, membership: Membership) -> None:
    """Pings become ping nodes. So many must answer that even those with the lowest scores reach `min_score`."""
    scores: dict[str, int] = {}
    for one in disk.all("heuristic"):
        address = pinged_by(one.get("program"))
        if not address:
            one.entry.notice("of the heuristics, only a ping of one address is carried over", whole=True)
            continue
        one.entry.notice(f"heuristic {address} {PINGS}", warns=False)
        one.take("program")
        scores[address] = int(one.get("score")) if is_number(one.get("score")) else 1
        if membership.ping_interval_ms is None and (interval_s := one.take_number("interval")):
            membership.ping_interval_ms = interval_s * 1000
        one.ignore("ping nodes have one interval, and count alike", "interval", "tko")
    needed = int(disk.get("min_score")) if is_number(disk.get("min_score")) else 0
    needed = needed or (sum(scores.values()) + 1) // 2
    lowest_first = sorted(scores.values())
    membership.pings = tuple(scores)
    enough = (count for count in range(1, len(scores)) if sum(lowest_first[:count]) >= needed)
    membership.pings_required = next(enough, len(scores))
    if len(scores) > 1:
        weights = f"for a score of {needed} out of {' + '.join(map(str, scores.values()))}"
        disk.entry.notice(
            f"{membership.pings_required} of the {len(scores)} ping nodes must answer, {weights}", warns=False
        )
    for tag, key in ((disk, "min_score"), *((one, "score") for one in disk.all("heuristic"))):
        if len(scores) > 1:
            tag.take_number(key)
        tag.ignore("there are no ping nodes to weigh against each other", key)
