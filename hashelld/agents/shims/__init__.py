"""Replacements for the Pacemaker commands that agents call: `crm_attribute`, `attrd_updater`, `crm_node` and others.

Agents use them to set promotion scores and to learn which nodes are online. The daemon writes small programs with
these names into a folder of its own, which comes first in its agents' PATH and is their HA_SBIN_DIR. The programs send
their arguments to the daemon through `ask` in this folder. The modules here parse those arguments.
"""

from __future__ import annotations

from typing import Final


CLUSTER_MAP: Final = "corosync-cmapctl"
"""Corosync's command, from which fencing agents for shared disks make the keys of nodes."""
ASKED: Final = ("crm_attribute", "crm_master", "attrd_updater", "crm_node", "crm_resource", CLUSTER_MAP)
"""Commands that the daemon answers."""
SHOWN: Final = (
    *("crm_mon", "cibadmin", "crm_diff", "crm_verify", "crm_simulate", "crmadmin", "stonith_admin"),
    *("crm_standby", "crm_failcount", "crm_ticket", "crm_rule", "crm_error"),
)
"""Commands that the shell answers (`hashell.compat.pacemaker`)."""
QUERIED: Final = ("crm_mon", "cibadmin")
"""Those of them that agents call in monitors. They go to the daemon first, which answers the usual queries itself."""
SAID: Final = ("ha_logger", "pacemakerd")
"""Commands that need no answer."""
NAMES: Final = (*ASKED, *SHOWN, *SAID)
LOG_PREFIX: Final = "ocf-log:"
"""Lines of agents' logs begin like this, to tell them from other output."""
BY_PATH: Final = "called-by-path.bash"
"""A file of functions with which agents in bash also find the replacements as `/usr/sbin/attrd_updater`."""
