"""The commands of crmsh that differ from hashell's, with what each carries out, ignores and refuses.

A command without a row is hashell's command of the same name. Rows have the name that hashell's command has.
"""

from __future__ import annotations

from typing import Final

from hashell.compat.crmsh import answers, shadows, translation
from hashell.compat.crmsh.declared import Row


INSTEAD: Final = {
    "corosync": "cluster quorum, cluster links, and cluster add or remove",
    "cibstatus": "simulate",
    "template": "script list",
    "assist": "configure",
    "configure schema": "configure upgrade",
    "configure template": "script list",
    "configure assist": "configure colocation and order",
    "configure cibstatus": "simulate",
    "configure user": "configure acl_target",
    "cib cibstatus": "simulate",
    "cluster rename": "cluster init on new nodes: the name is part of the keys of a running cluster",
    "cluster geo_init": "one cluster for each site",
    "cluster geo_join": "one cluster for each site",
    "cluster geo_init_arbitrator": "cluster init --arbiter",
    "history detail": "history log",
    "history graph": "simulate --graph",
    "history session": "report",
    "history setnodes": "history node",
    "options colorscheme": "options set theme",
    "options check_frequency": "configure verify",
    "options check_mode": "configure verify",
    "options skill_level": "configure role and acl_target",
    "options manage_children": "resource meta",
    "options add_quotes": "quotes where a value has blanks",
    "options user": "as that user",
    "script json": "script list --json",
}
"""What is not offered, with hashell's command to use instead. crmsh takes - for _ in these names."""

_QUIET: Final = {"-q --quiet": "messages go to standard error"}
_WITH_STATUS: Final = {"withstatus": "a shadow always has a status"}
_ONLY_NAMED: Final = {"force": "it limits the command to the named resource, as is always done"}
_FOR_EVER: Final = {"forever": "that is the default"}
_SET_UP: Final = "hashell help cluster init says how a cluster is set up"
_STAGES: Final = "ssh csync2 corosync sbd cluster ocfs2 vgfs admin storage ssh_merge ssh_remote csync2_remote"
_QDEVICE: Final = "qdevice --qnetd-hostname --qdevice-port --qdevice-algo --qdevice-tie-breaker --qdevice-tls"
_ADD_ARBITER: Final = (
    "hashell cluster add --arbiter NAME=ADDRESS adds an arbiter, and gives that host the cluster's key"
)

ROWS: Final[dict[str, Row]] = {
    "status": Row(answers.status, takes_options=True),
    "report": Row(
        refused={"-f -t -u -l -n -E -p -L -e -M -S -D -Z -A -V -s -v -d -Q -X -b -B": "see hashell help report"}
    ),
    "cib new": Row(shadows.new, 1, "force --force empty --empty", _WITH_STATUS, answers=True),
    "cib import": Row(shadows.imported, 2, answers=True),
    "cib use": Row(shadows.use, 1, harmless=_WITH_STATUS),
    "cib list": Row(shadows.listed, 0, answers=True),
    "cib commit": Row(shadows.commit, 1),
    "cib reset": Row(shadows.reset, 1),
    "cib delete": Row(shadows.delete, 1, answers=True),
    "cluster init": Row(
        translation.init,
        harmless=_QUIET,
        refused={
            f"-N -i -u -U -A -M -I -o -C -m {_STAGES.replace(' sbd', '')}": _SET_UP,
            _QDEVICE: _ADD_ARBITER,
            "-S --enable-sbd": "without disks, hashelld uses the watchdog itself; see hashell-sbd(7)",
        },
        spelled={"-n": "--name", "-s": "--sbd-device", "-w": "--watchdog"},
        takes_options=True,
    ),
    "cluster join": Row(harmless=_QUIET, refused={f"-w -c --cluster-node -i qdevice {_STAGES}": _SET_UP}),
    "cluster remove": Row(
        translation.remove, reads="--qdevice", harmless=_QUIET | {"-c --cluster-node": "the name of the node follows"}
    ),
    "cluster crash-test": Row(refused={"-l -f": "see hashell help cluster crash-test"}),
    "configure commit": Row(harmless={"replace": "the result is the same"}, spelled={"force": "--force"}),
    "configure delete": Row(translation.delete, reads="--force -f"),
    "configure erase": Row(refused={"nodes": "use node delete for each node"}),
    "configure get-property": Row(answers.cluster_properties, reads="-t --true", answers=True),
    "configure graph": Row(translation.graph, 3, refused={"exportsettings": "graphs have no settings"}),
    "configure load": Row(harmless={"xml": "the format of a file is detected from its content"}),
    "configure preview": Row(
        translation.preview,
        0,
        "scores",
        {"nograph actions": "the actions are printed, as text", "v vv vvv vvvv vvvvv": "there is no debug output"},
        {"utilization": "use hashell node utilization"},
    ),
    "configure save": Row(translation.save, reads="xml"),
    "configure show": Row(answers.configuration, answers=True),
    "configure upgrade": Row(harmless={"force": "nothing stands against an upgrade"}),
    "history info": Row(harmless={"force live": "the history is always read from the cluster"}),
    "node attribute": Row(answers.node_value("attributes", "nodes"), answers=True),
    "node server": Row(answers.servers, answers=True),
    "node show": Row(answers.nodes, answers=True),
    "node standby": Row(translation.standby, reads="reboot", harmless=_FOR_EVER),
    "node status-attr": Row(answers.node_value("status", "status"), answers=True),
    "node utilization": Row(answers.node_value("utilization", "nodes"), answers=True),
    "options show": Row(harmless={"all": "that is the default"}),
    "options sort-elements": Row(translation.sorting, answers=True),
    "options wait": Row(translation.waiting, answers=True),
    "ra providers": Row(harmless={"ocf": "no other class has providers"}),
    "resource ban": Row(translation.ban, harmless=_FOR_EVER | {"force": "a ban needs none"}),
    "resource cleanup": Row(harmless=_ONLY_NAMED),
    "resource failcount": Row(answers.fail_count, answers=True),
    "resource locate": Row(answers.located, answers=True),
    "resource maintenance": Row(translation.maintenance, 2),
    "resource meta": Row(answers.resource_value("meta"), answers=True),
    "resource move": Row(translation.move, reads="force", harmless=_FOR_EVER),
    "resource operations": Row(answers.operations, 2, answers=True),
    "resource param": Row(answers.resource_value("params"), answers=True),
    "resource refresh": Row(harmless=_ONLY_NAMED),
    "resource restart": Row(translation.restart),
    "resource scores": Row(answers.scores, answers=True),
    "resource status": Row(answers.places, answers=True),
    "resource utilization": Row(answers.resource_value("utilization"), answers=True),
    "site ticket": Row(answers.ticket, 2, takes_options=True),
}
