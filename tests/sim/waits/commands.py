"""The commands that wait or have several steps, and the troubles beside which they are run.

`test_walk.py` runs them in the simulator, except for those that name a lab.
"""

from __future__ import annotations

from typing import NamedTuple

from tests.sim.obstacles.rows import ROWS
from tests.sim.obstacles.site import Site, site_after
from tests.sim.snapshots import built_once


class Command(NamedTuple):
    line: str
    before: tuple[str, ...] = ()
    on: str = "n1"
    may_fail: bool = False
    """Its `before` may put an obstacle in its way."""
    waits: str = ""
    """Why it has to wait for the slow start."""
    refuses: str = ""
    """Why it changes nothing during the slow start, and says so."""
    attempts: int = 0
    """So often it stops a failing service, or what that needs. An attempt under way has to end first."""
    lag_ms: int = 0
    """It waits only for a node. The resources of that node follow within this time."""
    lab: str = ""
    """The test that runs it on real machines."""
    procedure: str = ""
    """Its name in `tests/procedures/`, unless it has a test of its own."""


_AWAY = ("resource move shop n2",)
_APART = ("resource move store n2 --keep", "resource ban others n3")
"""Then only n2 has anything to do with `other`."""
_DEVICE = "configure primitive fencing stonith:fence_sim params pcmk_host_list=n1,n2,n3 --force"
_FENCING = (_DEVICE, "configure property stonith-enabled=true")
_MONITORED = ("configure monitor web 1s",)
_HELD = (
    *_FENCING,
    "resource meta dbs set hold-lost-primary true",
    "node status-attr n3 set master-db 5000",
    "node fence n3 --wait",
)
SCORED = tuple(
    f"node attribute {node} set master-db {score}; node status-attr {node} delete master-db"
    for node, score in (("n1", 100), ("n2", 20), ("n3", 10))
)
"""The simulated agent does not set its score again after a restart of the daemon."""

_WHOLE = "It is asked to wait for the whole cluster."
_EMPTIES = "It empties the node of the start, and the cluster cuts no start short."
_CRASHES = "It would crash the start, or what that needs."
_RESTARTS = "It ends all daemons, and none can hand a start over to the next."

SERVERS = "tests/procedures/test_beside_troubles.py"
_PACEMAKER = "tests/pacemaker/test_live_migration.py"
COMMANDS = (
    *(
        Command(f"{row.line} --wait", tuple(one.format(part="web") for one in row.before), may_fail=True)
        for row in ROWS
    ),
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
    Command("resource create new ocf:test:Dummy --wait"),
    Command("resource update web meta target-role=Stopped --wait"),
    Command("resource delete lone --wait"),
    Command("node maintenance n1 --wait"),
    Command("node attribute n1 set rack 1 --wait"),
    Command("node status-attr n1 set rack 1 --wait"),
    Command("node utilization n1 set cpu 1 --wait"),
    Command("maintenance on --wait"),
    Command("constraint location shop avoids n1 --wait"),
    Command("constraint colocation add lone with web --wait"),
    Command("constraint order web then lone --wait"),
    Command("constraint delete cli-prefer-shop --wait", ("resource move shop n2 --keep",)),
    Command("stonith create fencing fence_sim pcmk_host_list=n1,n2,n3 --force --wait"),
    Command("stonith disable fencing --wait", (_DEVICE,)),
    Command("stonith delete fencing --wait", (_DEVICE,)),
    Command("pcs resource move shop n2"),
    Command("pcs resource restart web"),
    Command("pcs resource disable proxy --safe --wait"),
    Command("pcs resource delete lone"),
    Command("pcs status wait", waits=_WHOLE),
    Command("configure; primitive new ocf:test:Dummy; configure commit --wait"),
    Command("configure rollback -2 --wait", ("resource stop web",)),
    Command("configure rsctest fencing", (_DEVICE,)),
    Command("cib new trial; resource stop web; cib commit --wait"),
    Command("resource release dbs n3 --wait", _HELD),
    Command("resource secret web stash port --wait"),
    Command("maintenance action web monitor --wait"),
    Command("node fence n1 --wait", _FENCING, on="n3", lag_ms=2_000),
    Command("node power n1 off fencing; node clearstate n1 --wait", (_DEVICE,), on="n3", lag_ms=2_000),
    Command("cluster stop n1; node delete n1 --cascade --wait", on="n3", lag_ms=2_000),
    Command("cluster stop n1; cluster remove n1 --cascade --wait", on="n3", lag_ms=2_000),
    Command("cluster stop n1 --wait", on="n3", lag_ms=2_000),
    Command("cluster start n1; cluster wait_for_startup"),
    Command("cluster disable --all; cluster enable --all; cluster run true"),
    Command("cluster ticket grant site --wait", ("configure rsc_ticket needs-site site: lone",)),
    Command("cluster stop n2", _APART, waits=_EMPTIES, attempts=1, lag_ms=3_000),
    Command("cluster restart n1 n3", (*SCORED, *_APART)),
    Command("cluster restart --all", SCORED, waits=_EMPTIES, attempts=3),
    Command("cluster rolling true n1", SCORED),
    Command("cluster rolling true n1 n3", (*SCORED, *_APART)),
    Command("cluster rolling true", SCORED, waits=_EMPTIES, attempts=3),
    Command("cluster crash-test kill"),
    Command("cluster crash-test split"),
    Command("cluster crash-test resource web", _MONITORED),
    Command("cluster crash-test fence n1", _FENCING, on="n3"),
    Command("cluster crash-test fence n2", _FENCING, refuses=_CRASHES),
    Command("cluster crash-test fence n3", _FENCING, refuses=_CRASHES),
    Command("cluster crash-test kill", on="n2", refuses=_CRASHES),
    Command("cluster init", lab=SERVERS, procedure="init"),
    Command("cluster add; cluster join; cluster copy", lab=SERVERS, procedure="add-remove"),
    Command("cluster replace", lab=SERVERS, procedure="replace"),
    Command("cluster backup; cluster restore", lab=SERVERS, procedure="backup-restore"),
    Command("cluster restore --end-maintenance", lab=SERVERS, waits="It starts all services, and answers for each."),
    Command("cluster add --remote", lab=SERVERS, procedure="remote", refuses=_RESTARTS),
    Command("cluster reconfigure", lab=SERVERS, procedure="reconfigure", refuses=_RESTARTS),
    Command("cluster quorum set arbiter", lab=SERVERS, procedure="arbiter", refuses=_RESTARTS),
    Command("cluster sbd setup", lab=SERVERS, procedure="sbd", refuses=_RESTARTS),
    Command("cluster import pacemaker; cluster export pacemaker", lab=_PACEMAKER, refuses=_RESTARTS),
    Command("resource rebuild", lab="tests/databases/postgresql/test_rebuild.py"),
)


def _of(level: str, names: str) -> tuple[str, ...]:
    return tuple(f"{level} {name}".strip() for name in names.split())


LEFT_OUT = {
    "It edits the draft or a shadow. Given alone, it is that edit and `configure commit`.": (
        *_of("configure", "acl_group acl_target alert apply bundle clone default-timeouts edit erase fencing_topology"),
        *_of(
            "configure", "filter group load merge modgroup monitor ms node op_defaults order promotable property redo"
        ),
        *_of("configure", "refresh rename resume revert role rsc_defaults rsc_template rsc_ticket set tag undo"),
        *_of("configure", "ungroup unset update upgrade xml"),
        *_of("cib", "delete import reset use"),
    ),
    "It changes only files, settings or notes, and waits for nothing in the cluster.": (
        *_of("", "acknowledge report simulate"),
        *_of("configure", "graph save"),
        *_of("cib", "export"),
        *_of("cluster", "qdisk"),
        *_of("tools", "install remove"),
        *_of("options", "editor output pager reset save set sort-elements user wait"),
    ),
    "It waits as another command of its level does, or only calls a command of `resource` or `node`.": (
        *_of("constraint", "ticket"),
        *_of("stonith", "cleanup confirm enable fence level update"),
    ),
    "It runs other commands until it is ended.": ("demo", "web"),
}
"""The other commands that change something, by their reason."""

SLOW_MS, ATTEMPT_MS = 300_000, 20_000
QUIET, SLOW_START = "nothing", "a slow start"
SLOW_FAILURES, CRASH_LOOP = "starts that fail slowly", "a crash loop"
TROUBLES = (SLOW_START, SLOW_FAILURES, "starts that fail at once", CRASH_LOOP)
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
    if len(site.world.running()) < len(site.world.names):
        site.world.boot()
        site.world.run(10_000)
    if trouble == QUIET:
        return site
    for host in site.world.hosts.values():
        if "slow" in trouble:
            host.agents.slow_ms["other", "start"] = SLOW_MS if trouble == SLOW_START else ATTEMPT_MS
        if trouble != SLOW_START:
            host.agents.broken.add(("other", "monitor" if trouble == CRASH_LOOP else "start"))
    site.world.host(site.nodes("other")[0]).agents.let_die("other")
    site.world.run(45_000 if trouble == SLOW_FAILURES else 3_000)
    return site
