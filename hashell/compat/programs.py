"""The programs that `hashell tools` can install, and their scripts."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.settings import HOST
from hashelld.agents.shims import ASKED, SHOWN
from hashelld.agents.shims.scripts import MARK, Installed, body_of, module_call


PACEMAKER: Final = "Pacemaker"
COROSYNC: Final = "Corosync"


class Program(msgspec.Struct, frozen=True):
    """A command of another cluster. `origin` is the software to which it belongs."""

    name: str
    origin: str
    summary: str

    @property
    def is_of_pacemaker(self) -> bool:
        """Does a Pacemaker cluster have this program itself?"""
        return self.origin in (PACEMAKER, COROSYNC)


PROGRAMS: Final = (
    Program("crm", "crmsh", "run scripts that were written for crmsh"),
    Program("pcs", "pcs", "run command lines of pcs"),
    Program("crm_mon", PACEMAKER, "the state of the cluster as text, XML or HTML"),
    Program("crm_resource", PACEMAKER, "where resources run; move, ban and clean them up; parameters"),
    Program("crm_node", PACEMAKER, "nodes, their numbers, and quorum"),
    Program("crm_attribute", PACEMAKER, "attributes of nodes, and cluster properties"),
    Program("cibadmin", PACEMAKER, "query and change the configuration as XML"),
    Program("attrd_updater", PACEMAKER, "attributes of nodes until they reboot or leave"),
    Program("crm_diff", PACEMAKER, "the difference of two configurations as a patch"),
    Program("crm_shadow", PACEMAKER, "try changes in a copy of the configuration, and commit them at once"),
    Program("crm_verify", PACEMAKER, "whether a configuration is valid"),
    Program("crm_standby", PACEMAKER, "whether a node is in standby"),
    Program("crm_failcount", PACEMAKER, "how often a resource failed"),
    Program("crm_ticket", PACEMAKER, "show, grant and revoke tickets; boothd calls it"),
    Program("crm_rule", PACEMAKER, "whether the time of a rule is over"),
    Program("crm_error", PACEMAKER, "what an exit code means"),
    Program("crm_simulate", PACEMAKER, "what the cluster would do next"),
    Program("crmadmin", PACEMAKER, "the DC, and whether nodes answer"),
    Program("stonith_admin", PACEMAKER, "fence a node, and the history of fencing"),
    Program("corosync-quorumtool", COROSYNC, "votes and quorum"),
    Program("corosync-cfgtool", COROSYNC, "links to the other nodes"),
    Program("clustat", "rgmanager", "members and services"),
    Program("clusvcadm", "rgmanager", "enable, disable, relocate and freeze services"),
    Program("cman_tool", "cman", "votes and nodes"),
    Program("cl_status", "Heartbeat", "whether the cluster runs, nodes, and who holds the resources"),
    Program("hb_standby", "Heartbeat", "hand this node's resources over to the other node"),
    Program("hb_takeover", "Heartbeat", "take the other node's resources over"),
)


def script_of(program: Program, installed: Installed, socket: str, usual_socket: str) -> str:
    """The text of a program. It asks the daemon at HASHELL_SOCKET or, without this variable, at `socket`."""
    head = f"#!/bin/sh\n{MARK}\n"
    if socket != usual_socket:
        head += f'export HASHELL_SOCKET="${{HASHELL_SOCKET:-{_in_quotes(socket)}}}"\n'
    if program.name in (*ASKED, *SHOWN):
        return head + body_of(program.name, installed, f'"${{HASHELL_SOCKET:-{_in_quotes(usual_socket)}}}"')
    if program.name == "pcs":
        return f"{head}unset {HOST}\n" + module_call("hashell", program.name, installed)
    return head + module_call("hashell.compat", program.name, installed)


def _in_quotes(path: str) -> str:
    """A path as it stands in a variable's default value between double quotes."""
    return "".join(f"\\{sign}" if sign in '\\"$`}' else sign for sign in path)
