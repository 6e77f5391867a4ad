"""The script through which the demo runs every agent, so that no resource touches the machine.

hashell's own agents except Address, and a few that only keep a state file, really run. For all others the script
notes that they are started. Every fencing device is wired to the demo's power switch, and alerts go into a file.
"""

from __future__ import annotations

import shlex
from pathlib import Path
from typing import Final

import hashelld
from hashell.client.demo_agents import ALERTS, HARMLESS, SWITCH
from hashell.client.demo_folder import FENCE_AGENTS, STAND_IN
from hashell.files import Writing, write_file
from hashelld.agents.fence import FENCE_DIR


_SCRIPT: Final = """\
#!/bin/sh
# Written by hashell demo. The arguments are the command line of an agent.

if [ -n "$CRM_alert_kind" ]; then
	echo $CRM_alert_timestamp $CRM_alert_node $CRM_alert_rsc $CRM_alert_task "$CRM_alert_desc" >>{alerts}
	exit
fi
export HA_VARRUN="$HA_RSCTMP" HA_VARLIB="$HA_RSCTMP" TMPDIR="$HA_RSCTMP"

if [ -n "$OCF_RESOURCE_TYPE" ]; then
	case $OCF_RESOURCE_PROVIDER:$OCF_RESOURCE_TYPE in
	hashell:Address) shift ;;
	hashell:* | {harmless}) exec "$@" ;;
	esac
	[ -e "$1" ] || exit 5
	unset OCF_RESKEY_state OCF_RESKEY_op_sleep OCF_RESKEY_notify_log
	case $2 in
	notify | reload*) exit 0 ;;
	migrate_to) set -- "$1" stop ;;
	migrate_from) set -- "$1" start ;;
	esac
	[ -n "$OCF_RESKEY_CRM_meta_promoted_max" ] && exec /bin/sh {own}/Stateful "$2"
	exec /bin/sh {own}/Dummy "$2"
fi

case $1 in
*/fence_* | */stonith | */stonith/plugins/*) exec {switch} "$@" ;;
/bin/sh) verb=$4 name=$5 ;;
*/systemctl) verb=$2 && for name; do :; done ;;
*) [ -e "$1" ] || exit 5; for verb; do :; done; name=$(echo "$*" | sed 's/ [a-z]*$//') ;;
esac
state=$HA_RSCTMP/stand-in-$(echo "$name" | cksum | tr ' ' -)
case $verb in
start) : >"$state" ;;
stop) rm -f "$state" ;;
monitor) [ -e "$state" ] && echo ActiveState=active || echo ActiveState=inactive ;;
status) [ -e "$state" ] && echo running || {{ echo stopped; exit 3; }} ;;
esac
"""


def write_stand_in(demo: Path, switch: list[str]) -> None:
    """Write the script, and a folder with the power switch among the machine's fence agents, for the shell to list."""
    script = _SCRIPT.format(
        alerts=shlex.quote(str(demo / ALERTS)),
        harmless=" | ".join(HARMLESS),
        own=shlex.quote(str(Path(hashelld.__file__).parent / "agents" / "ocf" / "hashell")),
        switch=shlex.join(switch),
    )
    write_file(demo / STAND_IN, script, Writing.INSTALL)
    folder = demo / FENCE_AGENTS
    folder.mkdir()
    write_file(folder / SWITCH, f'#!/bin/sh\nexec {shlex.join(switch)} "$0" "$@"\n', Writing.INSTALL, mode=0o755)
    for agent in Path(FENCE_DIR).glob("fence_*"):
        if agent.name != SWITCH:
            (folder / agent.name).symlink_to(agent)
