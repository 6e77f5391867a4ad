"""The commands of crmsh that print or mean something else than hashell's.

A command without a row is hashell's command of the same name. Rows have the name that hashell's command has.
"""

from __future__ import annotations

from typing import Final

from hashell.compat.crmsh import answers, shadows, translation
from hashell.compat.crmsh.declared import Row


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
    "cib new": Row(shadows.new, 1, "force --force empty --empty withstatus", answers=True, is_for_scripts=True),
    "cib import": Row(shadows.imported, 2, answers=True, is_for_scripts=True),
    "cib list": Row(shadows.listed, 0, answers=True),
    "cib commit": Row(shadows.commit, 1, is_for_scripts=True),
    "cib reset": Row(shadows.reset, 1, is_for_scripts=True),
    "cib delete": Row(shadows.delete, 1, answers=True, is_for_scripts=True),
    "cluster init": Row(
        translation.init,
        refused={
            f"-N -i -u -U -A -M -I -o -C -m {_STAGES.replace(' sbd', '')}": _SET_UP,
            _QDEVICE: _ADD_ARBITER,
            "-S --enable-sbd": "without disks, hashelld uses the watchdog itself; see hashell-sbd(7)",
        },
        takes_options=True,
    ),
    "cluster join": Row(refused={f"-w -c --cluster-node -i qdevice {_STAGES}": _SET_UP}),
    "cluster remove": Row(translation.remove, reads="--qdevice -q --quiet"),
    "cluster crash-test": Row(refused={"-l -f": "see hashell help cluster crash-test"}),
    "configure delete": Row(translation.delete, reads="--force -f"),
    "configure erase": Row(refused={"nodes": "use node delete for each node"}),
    "configure get-property": Row(answers.cluster_properties, reads="-t --true", answers=True),
    "configure preview": Row(translation.preview, reads="scores"),
    "configure save": Row(translation.save, reads="xml", is_for_scripts=True),
    "configure show": Row(answers.configuration, answers=True, is_for_scripts=True),
    "node attribute": Row(answers.node_value("attributes", "nodes"), answers=True),
    "node server": Row(answers.servers, answers=True),
    "node show": Row(answers.nodes, answers=True),
    "node status-attr": Row(answers.node_value("status", "status"), answers=True),
    "node utilization": Row(answers.node_value("utilization", "nodes"), answers=True),
    "options sort-elements": Row(translation.sorting, answers=True, is_for_scripts=True),
    "options wait": Row(translation.waiting, answers=True, is_for_scripts=True),
    "resource failcount": Row(answers.fail_count, answers=True),
    "resource locate": Row(answers.located, answers=True),
    "resource meta": Row(answers.resource_value("meta"), answers=True),
    "resource move": Row(translation.move),
    "resource operations": Row(answers.operations, 2, answers=True),
    "resource param": Row(answers.resource_value("params"), answers=True),
    "resource restart": Row(translation.restart, answers=True, is_for_scripts=True),
    "resource scores": Row(answers.scores, answers=True),
    "resource status": Row(answers.places, answers=True),
    "resource utilization": Row(answers.resource_value("utilization"), answers=True),
    "cluster ticket": Row(answers.ticket, 2, answers=True),
}
