"""Which commands only read, lines with which the others change something, and lines that move or stop a service."""

from __future__ import annotations

from typing import Final

from tests.shell.lines import DRAFT, INIT, LINES, SHADOW


def _of(level: str, names: str) -> set[str]:
    return {f"{level} {name}".strip() for name in names.split()}


READING: Final = (
    _of("", "status describe check metrics verify version schema completion events mon up cd ls quit help")
    | _of("resource", "status locate why constraints operations scores tree logs")
    | _of("node", "show server fence-history")
    | _of("constraint", "list")
    | _of("stonith", "status config list describe test history")
    | _of("configure", "show diff verify preview get-property validate-all")
    | _of("cluster", "status health readiness links token diff wait_for_startup")
    | _of("cib", "list diff preview")
    | _of("history", "log events resource node failures outages fencings splits show diff transitions transition")
    | _of("history", "latest info limit exclude")
    | _of("ra", "classes list providers info validate")
    | _of("script", "list show verify")
    | {"tools list", "options show"}
)
"""The commands that change nothing. Every other one must be registered with `changes`."""

FENCING: Final = (
    "configure primitive f stonith:fence_x params pcmk_host_list='node1 node2 node3' --force",
    "configure property stonith-enabled=true",
)
PROMOTABLE: Final = (
    "configure primitive db ocf:test:Dummy",
    "configure promotable db-clone db --force",
    "node status-attr node2 set master-db 10",
)
AWAY: Final = ("configure rsc_defaults resource-stickiness=500", "node standby node1", "node online node1")
PINNED: Final = ("configure location only web rule -inf: '#uname' ne node1",)

CHANGING: Final[dict[str, tuple[str, ...]]] = LINES | {
    "failback": (*AWAY, "failback"),
    "acknowledge": ("acknowledge",),
    "apply": ("configure save {tmp}/a.crm", "configure set web.port 81", "apply {tmp}/a.crm"),
    "demo": ("demo",),
    "resource release": ("node attribute node2 set hashell-primary-web lost", "resource release web node2 --yes"),
    "web": ("web token backup --for 90d",),
    "simulate": ("simulate --graph {tmp}/plan.dot",),
    "resource clear": ("resource ban web", "resource clear web"),
    "resource manage": ("resource unmanage web", "resource manage web"),
    "resource failcount": ("resource failcount web set node1 3",),
    "node online": ("node standby node1", "node online node1"),
    "node ready": ("node maintenance node1", "node ready node1"),
    "node fence": (*FENCING, "node fence node2 --yes"),
    "node clearstate": ("node fence node2 --yes", "node clearstate node2 --yes"),
    "stonith fence": (*FENCING, "stonith fence node2 --yes"),
    "stonith confirm": ("node fence node2 --yes", "stonith confirm node2 --yes"),
    "node power": (*FENCING, "node power node2 off --yes"),
    "configure apply": ("configure save {tmp}/a.crm", "configure set web.port 81", "configure apply {tmp}/a.crm"),
    "configure load": ("configure save {tmp}/a.crm", "configure set web.port 81", "configure load update {tmp}/a.crm"),
    "configure filter": ("configure filter 81",),
    "configure graph": ("configure graph {tmp}/graph.dot",),
    "configure merge": (*DRAFT, "merge"),
    "configure rollback": ("configure set web.port 81", "configure set web.port 82", "configure rollback -2"),
    "configure rsctest": ("configure", "primitive f stonith:fence_x", "rsctest f"),
    "configure upgrade": ("configure ms c web meta master-max=1 --force", "configure upgrade --force"),
    "cluster quorum": ("cluster quorum votes node1 2",),
    "cluster rolling": (
        "configure property hashell-rolling: rolling-began-ms=1 rolling-nodes=node1",
        "cluster rolling --abort",
    ),
    "cluster ticket": ("cluster ticket standby site-a",),
    "cluster restore": (LINES["cluster restore"][0].replace("--check", "--unpack {tmp}/unpacked"),),
    "cluster qdisk": ("cluster qdisk create {tmp}/qdisk --nodes 2",),
    "cluster sbd": ("cluster sbd setup /dev/disk/by-id/shared",),
    "cluster import": (INIT.replace("init", "import heartbeat {tmp}/ha.d"),),
    "cluster crash-test": ("cluster crash-test split --yes --force",),
    "cluster join": (INIT, "cluster join --file {tmp}/token --own node2 --dir {tmp}/other"),
    "cib use": (*SHADOW, "cib use"),
    "maintenance off": ("maintenance on web", "maintenance off web"),
    "options reset": ("options editor vi", "options reset"),
}
"""For each command, lines of which the last one changes something."""

_ALL: Final = "apps and web"
LOSING: Final[dict[str, tuple[tuple[str, ...], str]]] = {
    "resource stop": (("resource stop cache",), "queue"),
    "resource ban": ((*PINNED, "resource ban web"), "web"),
    "resource move": ((*PINNED, "resource move web"), "web"),
    "resource meta": (("resource meta web set target-role Stopped",), "web"),
    "resource utilization": (
        ("configure property placement-strategy=utilization", "resource utilization web set memory 1"),
        "web",
    ),
    "resource failcount": (
        (*PINNED, "resource meta web set migration-threshold 1", "resource failcount web set node1 1"),
        "web",
    ),
    "resource manage": (("resource unmanage web", "resource stop web", "resource manage web"), "web"),
    "resource maintenance": (("maintenance on web", "resource stop web", "resource maintenance web off"), "web"),
    "maintenance off": (("maintenance on", "resource stop web", "maintenance off"), "web"),
    "node standby": (("node standby node1 node2 node3",), _ALL),
    "node ready": (("node maintenance node1", "resource stop web", "node ready node1"), "web"),
    "node maintenance": (("node maintenance node1", "resource stop web", "node maintenance node1 off"), "web"),
    "node attribute": ((*PINNED, "node attribute node1 set standby on"), "web"),
    "node status-attr": ((*PINNED, "node status-attr node1 set standby on"), "web"),
    "node fence": ((*PINNED, *FENCING, "node fence node1"), "web"),
    "stonith fence": ((*PINNED, *FENCING, "stonith fence node1"), "web"),
    "constraint location": (("constraint location web avoids node1 node2 node3",), "web"),
    "constraint colocation": (("resource stop apps", "constraint colocation add web with apps"), "web"),
    "constraint order": (("resource stop apps", "constraint order apps then web"), "web"),
    "constraint ticket": (("constraint ticket add site-a web",), "web"),
    "cluster stop": ((*PINNED, "cluster stop node1"), "web"),
    "configure node": ((*PINNED, "configure node node1 attributes standby=on"), "web"),
    "configure location": (("configure location never web rule -inf: defined '#uname'",), "web"),
    "configure colocation": (("resource stop apps", "configure colocation c inf: web apps"), "web"),
    "configure order": (("resource stop apps", "configure order o Mandatory: apps web"), "web"),
    "configure rsc_ticket": (("configure rsc_ticket t site-a: web",), "web"),
    "configure property": (("configure property stop-all-resources=true",), _ALL),
    "configure rsc_defaults": (("configure rsc_defaults target-role=Stopped",), _ALL),
    "configure group": (("configure group g web meta target-role=Stopped",), "web"),
    "configure clone": (("configure clone c web meta clone-max=0",), "web"),
    "configure update": (("configure update group apps cache queue meta target-role=Stopped",), "apps"),
    "configure set": (("configure set web.meta.target-role Stopped",), "web"),
    "configure unset": (
        (
            "resource start web",
            "configure rsc_defaults target-role=Stopped",
            "configure unset web.meta.target-role",
        ),
        "web",
    ),
    "configure modgroup": (("resource stop queue", "configure modgroup apps add web"), "web"),
    "resource delete": (("resource delete web",), "web"),
    "configure delete": (("configure delete web --cascade",), "web"),
    "configure commit": (("configure", "set web.meta.target-role Stopped", "commit"), "web"),
    "configure revert": (("node standby --all", "node online --all", "configure revert -1"), _ALL),
    "configure rollback": (("node standby --all", "node online --all", "configure rollback -2"), _ALL),
    "configure load": (
        ("resource stop web", "configure save {tmp}/a.crm", "resource start web", "configure load replace {tmp}/a.crm"),
        "web",
    ),
    "configure apply": (
        ("resource stop web", "configure save {tmp}/a.crm", "resource start web", "configure apply {tmp}/a.crm"),
        "web",
    ),
    "cib commit": (("cib new s", "resource stop web", "cib commit"), "web"),
}
"""Lines of which the last one leaves services without a node, and these services."""

MOVING: Final[dict[str, tuple[tuple[str, ...], str]]] = {
    "resource start": (("resource stop web", "resource start web"), "start web on node1"),
    "resource stop": (("resource stop apps",), "stop apps on node2"),
    "resource restart": (("resource restart web",), "restart web on node1"),
    "resource move": (("resource move web node3",), "move web from node1 to node3"),
    "resource ban": (("resource ban web",), "move web from node1 to node2"),
    "resource clear": (("resource ban web", "resource clear web"), "move web from node2 to node1"),
    "resource param": (("resource param web set port 81",), "restart web on node1"),
    "resource secret": (("resource secret web stash port --yes",), "restart web on node1"),
    "resource demote": ((*PROMOTABLE, "resource demote db-clone"), "demote db on node2"),
    "resource promote": ((*PROMOTABLE, "resource demote db-clone", "resource promote db-clone"), "promote db on node2"),
    "resource failback": ((*AWAY, "resource failback web auto"), "move web from node2 to node1"),
    "node standby": (("node standby node1 for reboot",), "move web from node1 to node2"),
    "node online": (("node standby node1", "node online node1"), "move web from node2 to node1"),
    "constraint delete": (
        ("resource ban web", "constraint delete cli-ban-web-on-node1"),
        "move web from node2 to node1",
    ),
    "cluster stop": (("cluster stop node1",), "move web from node1 to node2"),
    "configure primitive": (("configure primitive x ocf:test:Dummy",), "start x on node3"),
    "configure rename": (("configure rename web www --yes",), "stop web on node1; start www on node1"),
    "configure erase": (("configure erase --yes",), "stop "),
    "script run": (("script run service id=www unit=nginx ip=10.0.0.9 --force",), "start www"),
    "undo": (("resource stop web", "undo -1 --yes"), "start web on node1"),
    "pcs": (("pcs resource disable web",), "stop web on node1"),
}
"""Lines of which the last one moves, starts or stops something without a question, and what it says about that."""
