"""The commands that wait or have several steps, and the troubles beside which `test_walk.py` runs them."""

from __future__ import annotations

from typing import NamedTuple

from tests.sim.obstacles.rows import ROWS
from tests.sim.obstacles.site import Site, site_after
from tests.sim.snapshots import built_once


class Command(NamedTuple):
    line: str
    before: tuple[str, ...] = ()
    is_for_whole_cluster: bool = False
    """It is meant to wait for a slow start."""


_AWAY = ("resource move shop n2",)
COMMANDS = (
    *(Command(f"{row.line} --wait", tuple(one.format(part="web") for one in row.before)) for row in ROWS),
    Command("resource restart web"),
    Command("resource restart web lone"),
    Command("resource restart dbs n2"),
    Command("resource move shop n2"),
    Command("failback", _AWAY),
    Command("failback shop --wait", _AWAY),
    Command("resource failback shop auto --wait", _AWAY),
    Command("node online n1 --failback", ("node standby n1",)),
    Command("undo", _AWAY),
    Command("undo --wait", ("resource stop web",)),
    Command("resource stop web --wait", ("resource stop web",)),
    Command("resource cleanup web n1 --force --wait"),
    Command("resource refresh web --wait"),
    Command("resource trace web start --wait"),
    Command("resource untrace web start --wait", ("resource trace web start",)),
    Command("resource utilization web set cpu 1 --wait"),
    Command("node maintenance n1 --wait"),
    Command("node attribute n1 set rack 1 --wait"),
    Command("node status-attr n1 set rack 1 --wait"),
    Command("node utilization n1 set cpu 1 --wait"),
    Command("maintenance on --wait"),
    Command("pcs resource move shop n2"),
    Command("pcs resource restart web"),
    Command("pcs resource disable proxy --safe --wait"),
    Command("pcs resource delete lone"),
    Command("pcs status wait", is_for_whole_cluster=True),
)

LEFT_OUT = {
    "configure": "Its commands wait only in `commit`, which has rows.",
    "cib": "It works on shadows; `cib commit` waits as `configure commit` does.",
    "cluster": "It works on the machines of nodes: see tests/procedures/.",
    **dict.fromkeys(("resource rebuild", "resource release"), "It needs a database: see tests/databases/."),
    **dict.fromkeys(("node fence", "node power", "node clearstate", "node delete"), "It waits for a node."),
    **dict.fromkeys(("resource secret", "maintenance action"), "It runs programs on nodes."),
    **dict.fromkeys(("acknowledge", "demo", "report", "simulate", "web", "tools", "options"), "It moves nothing."),
}
"""The other commands, or levels, that change something."""

SLOW_MS = 300_000
QUIET, SLOW_START = "nothing", "a slow start"
TROUBLES = (SLOW_START, "starts that fail slowly", "starts that fail at once", "a crash loop")
_OTHER = (
    "configure; primitive other-base ocf:test:Dummy; "
    "primitive other ocf:test:Dummy op start timeout=10min op monitor interval=1s; group others other-base other; "
    "order others-later Mandatory: store others; location others-off others -inf: n1; commit"
)
"""It shares a dependency with `shop`. It keeps off n1, so that the commands for that node do not affect it."""


@built_once
def site_beside(trouble: str, *lines: str) -> Site:
    """The cluster after these lines, and after `other` has crashed and got into a trouble."""
    site = site_after(_OTHER, *lines)
    if trouble == QUIET:
        return site
    for host in site.world.hosts.values():
        if "slow" in trouble:
            host.agents.slow_ms["other", "start"] = SLOW_MS if trouble == SLOW_START else 20_000
        if trouble != SLOW_START:
            host.agents.broken.add(("other", "monitor" if trouble == "a crash loop" else "start"))
    site.world.host(site.nodes("other")[0]).agents.let_die("other")
    site.world.run(45_000 if trouble == "starts that fail slowly" else 3_000)
    return site
