"""Every documented form of the programs of rgmanager, cman and Heartbeat, with what the originals answer.

The cluster has two nodes. `site` is a group that runs on node1, which it prefers, `guest` a virtual machine on node2,
and `batch` is disabled.
"""

from __future__ import annotations

import msgspec


CLUSTER = """
node 1: node1
node 2: node2
property stonith-enabled=false
rsc_defaults resource-stickiness=10
primitive address ocf:test:Dummy
primitive web ocf:test:Dummy
group site address web
primitive batch ocf:test:Dummy meta target-role=Stopped
primitive guest ocf:heartbeat:VirtualDomain
primitive worker ocf:test:Dummy
clone workers worker
location site-at-home site 100: node1
location guest-at-home guest 100: node2
"""


class Call(msgspec.Struct, frozen=True):
    """A command line, with its whole output and exit code. `err` is part of what goes to standard error."""

    words: str
    out: str = ""
    code: int = 0
    err: str = ""


MEMBERS = """\
 Member Name                             ID   Status
 ------ ----                             ---- ------
 node1                                       1 Online, Local, rgmanager
 node2                                       2 Online, rgmanager
"""
SERVICES = """\
 Service Name                   Owner (Last)                   State         
 ------- ----                   ----- ------                   -----         
"""  # noqa: W291 - as the original pads its columns
SITE = " service:site                   node1                          started       \n"
BATCH = " service:batch                  (none)                         disabled      \n"
GUEST = " vm:guest                       node2                          started       \n"
WHEN = "Fri Jan 15 08:00:00 2027"
HEAD = f"Cluster Status for test @ {WHEN}\nMember Status: Quorate\n\n"
NODES_XML = """\
  <nodes>
    <node name="node1" state="1" local="1" estranged="0" rgmanager="1" rgmanager_master="0" qdisk="0" nodeid="0x00000001"/>
    <node name="node2" state="1" local="0" estranged="0" rgmanager="1" rgmanager_master="0" qdisk="0" nodeid="0x00000002"/>
  </nodes>
"""  # noqa: E501 - as the original writes it


def group_xml(name: str, state: int, word: str, owner: str, since: int, when: str) -> str:
    """A service in the XML of clustat."""
    return (
        f'    <group name="{name}" state="{state}" state_str="{word}" owner="{owner}" last_owner="none" restarts="0" '
        f'last_transition="{since}" last_transition_str="{when}"/>\n'
    )


SITE_XML = group_xml("service:site", 112, "started", "node1", 1_800_000_000, WHEN)
XML = '<?xml version="1.0"?>\n<clustat version="4.1.1">\n'
CLUSTAT = (
    Call("clustat", f"{HEAD}{MEMBERS}\n{SERVICES}{BATCH}{SITE}{GUEST}"),
    Call("clustat -f", f"{HEAD}{MEMBERS}\n{SERVICES}{BATCH}{SITE}{GUEST}"),
    Call("clustat -Q"),
    Call("clustat -I", "0x00000001\n"),
    Call("clustat -v", "clustat version 3.0.12 (hashell)\n"),
    Call("clustat -s site", SERVICES + SITE),
    Call("clustat -s service:site", SERVICES + SITE),
    Call("clustat -ssite", SERVICES + SITE),
    Call("clustat -s vm:guest", SERVICES + GUEST),
    Call("clustat -s batch", SERVICES + BATCH, 119),
    Call("clustat -s nothing", code=255),
    Call("clustat -m node2", "".join(line + "\n" for line in MEMBERS.splitlines() if "node1" not in line)),
    Call("clustat -m nobody", code=255),
    Call("clustat -x -s site", f"{XML}  <groups>\n{SITE_XML}  </groups>\n</clustat>\n"),
    Call(
        "clustat -x",
        f'{XML}  <cluster name="test" id="32268" generation="3"/>\n  <quorum quorate="1" groupmember="1"/>\n{NODES_XML}'
        f"  <groups>\n{group_xml('service:batch', 119, 'disabled', 'none', 0, 'Thu Jan  1 00:00:00 1970')}{SITE_XML}"
        f"{group_xml('vm:guest', 112, 'started', 'node2', 1_800_000_000, WHEN)}  </groups>\n</clustat>\n",
    ),
    Call("clustat -i 2", code=1, err="use hashell mon"),
    Call("clustat -k", code=1, err="Unknown option -k"),
)
CMAN = (
    Call(
        "cman_tool status",
        "Version: 6.2.0\nConfig Version: 1\nCluster Name: test\nCluster Id: 32268\nCluster Member: Yes\n"
        "Cluster Generation: 3\nMembership state: Cluster-Member\nNodes: 2\nExpected votes: 1\nTotal votes: 2\n"
        "Node votes: 1\nQuorum: 1  \nActive subsystems: 1\nFlags: 2node \nPorts Bound: 0  \nNode name: node1\n"
        "Node ID: 1\n",
    ),
    Call(
        "cman_tool nodes",
        "Node  Sts   Inc   Joined               Name\n"
        "   1   M      3                        node1\n   2   M      3                        node2\n",
    ),
    Call("cman_tool nodes -F id,name,type", "1 node1 M \n2 node2 M \n"),
    Call("cman_tool nodes -n node2 -F name,votes,exp,state", "node2 1 2 Member \n"),
    Call("cman_tool nodes -a", code=1, err="use hashell cluster links"),
    Call("cman_tool version", "6.2.0 config 1\n"),
    Call("cman_tool -V", "cman_tool 6.2.0 (hashell)\n"),
    Call("cman_tool wait -q -t 5"),
    Call("cman_tool wait -t soon", code=1, err="is not an integer"),
    Call("cman_tool version -r", code=1, err="a commit reaches all nodes at once"),
    Call("cman_tool version -r 7", code=1, err="a commit reaches all nodes at once"),
    Call("cman_tool leave remove", code=1, err="use hashell cluster stop"),
    Call("cman_tool join", code=1, err="use hashell cluster start"),
    Call("cman_tool kill -n node2", code=1, err="use hashell node fence NODE"),
    Call("cman_tool expected -e 1", code=1, err="use hashell cluster quorum votes"),
    Call("cman_tool votes -v 2", code=1, err="use hashell cluster quorum votes NODE NUMBER"),
    Call("cman_tool services", code=1, err="use hashell status"),
    Call("cman_tool", code=1, err="no operation specified"),
    Call("cman_tool statsu", code=1, err="unknown option statsu"),
)
QUORUM = f"""\
Quorum information
------------------
Date:             {WHEN}
Quorum provider:  hashelld
Nodes:            2
Node ID:          1
Ring ID:          1.3
Quorate:          Yes

Votequorum information
----------------------
Expected votes:   2
Highest expected: 2
Total votes:      2
Quorum:           1  
Flags:            2Node Quorate 

"""  # noqa: W291 - as the original ends its lines
VOTERS = """\
Membership information
----------------------
    Nodeid      Votes Name
         1          1 node1 (local)
         2          1 node2
"""
PARSABLE = """\
Membership information
----------------------
    Nodeid      Votes    Qdevice Name
         1          1         NR node1 (local)
         2          1         NR node2
"""
COROSYNC = (
    Call("corosync-quorumtool", QUORUM + VOTERS),
    Call("corosync-quorumtool -s", QUORUM + VOTERS),
    Call("corosync-quorumtool -p", QUORUM + PARSABLE),
    Call("corosync-quorumtool -l", f"\n{VOTERS}"),
    Call("corosync-quorumtool -e 1", code=1, err="use hashell cluster quorum votes"),
    Call("corosync-quorumtool -m", code=1, err="use hashell mon"),
    Call(
        "corosync-cfgtool -s",
        "Local node ID 1, transport udpu\nLINK ID 0 udp\n\taddr\t= node1\n\tstatus:\n"
        "\t\tnodeid:          1:\tlocalhost\n\t\tnodeid:          2:\tconnected\n",
    ),
    Call("corosync-cfgtool -n", "Local node ID 1, transport udpu\nnodeid: 2 reachable\n"),
    Call("corosync-cfgtool -R", code=1, err="use hashell configure"),
)
HEARTBEAT = (
    Call("cl_status hbstatus", "Heartbeat is running on this machine.\n"),
    Call(
        "cl_status hbstatus -v",
        "Heartbeat is running on this machine.\nnode1\tactive\t(nodetype: normal)\nnode2\tactive\t(nodetype: normal)\n"
        "10.0.0.254\tping\t(nodetype: ping)\n",
    ),
    Call("cl_status listnodes", "node1\nnode2\n10.0.0.254\n"),
    Call("cl_status listnodes -n", "node1\nnode2\n"),
    Call("cl_status listnodes -p", "10.0.0.254\n"),
    Call("cl_status listnodes -m -n", "The nodes are as follow:\nnode1\nnode2\n"),
    Call("cl_status nodestatus node2", "active\n"),
    Call("cl_status nodestatus -m node2", "The cluster node node2 is active\n"),
    Call("cl_status nodestatus nobody", code=11, err="incorrect node name"),
    Call("cl_status nodestatus", code=1, err="Not enough parameters."),
    Call("cl_status nodetype node1", "normal\n"),
    Call("cl_status nodetype 10.0.0.254", "ping\n"),
    Call("cl_status rscstatus", "local\n"),
    Call("cl_status rscstatus -m", "This node is holding local resources.\n"),
    Call("cl_status listhblinks node1", code=1, err="use hashell cluster links"),
    Call("cl_status hblinkstatus node1 eth0", code=1, err="use hashell cluster links"),
    Call("cl_status clientstatus node1 ipfail", code=1, err="use hashell node show"),
    Call("cl_status hbparameter -p deadtime", code=1, err="use hashell cluster status --json"),
    Call("cl_status nodestat", code=11, err="invalid sub-command"),
)


def relocated(asked: str, service: str, node: str) -> str:
    """What clusvcadm says when a service runs on another node."""
    return f"{asked}...Success\n{service} is now running on {node}\n"


def stays(resource: str, node: str) -> str:
    """What hashell says when a resource is away from the node that it prefers."""
    return (
        f"{resource} runs on {node}. Without its constraint it would go elsewhere, so cli-prefer-{resource} stays "
        f"until: resource clear {resource}\n"
    )


NO_SERVICE = "Local machine trying to enable service:nothing...Service does not exist\n"
NO_MEMBER = "'nobody' not in membership list\nNo matches for 'nobody' found\n"
RELOCATE = "Trying to relocate service:site"
CHANGES = (
    (Call("clusvcadm -r site -m node2", relocated(f"{RELOCATE} to node2", "service:site", "node2")), "site", "node2"),
    (Call("clusvcadm -r site", relocated(RELOCATE, "service:site", "node2")), "site", "node2"),
    (Call("clusvcadm -M vm:guest -m node1", "Trying to migrate vm:guest to node1...Success\n"), "guest", "node1"),
    (Call("clusvcadm -M guest", "Migration requires a target cluster member\n", 1), "guest", "node2"),
    (Call("clusvcadm -d site", "Local machine disabling service:site...Success\n"), "site", None),
    (Call("clusvcadm -s site", "Local machine stopping service:site...Success\n"), "site", None),
    (Call("clusvcadm -q -d site"), "site", None),
    (
        Call(
            "clusvcadm -e batch -m node2",
            relocated("Member node2 trying to enable service:batch", "service:batch", "node2"),
        ),
        "batch",
        "node2",
    ),
    (Call("clusvcadm -R site", "Local machine trying to restart service:site...Success\n"), "site", "node1"),
    (Call("clusvcadm -Z site", "Local machine freezing service:site...Success\n"), "site", "node1"),
    (Call("clusvcadm -U site", "Local machine unfreezing service:site...Success\n"), "site", "node1"),
    (Call("clusvcadm -S", "Resource groups unlocked\n"), "site", "node1"),
    (Call("clusvcadm -l", "Resource groups locked\n"), "site", "node1"),
    (Call("clusvcadm -u", "Resource groups unlocked\n"), "site", "node1"),
    (Call("clusvcadm -e nothing", NO_SERVICE, 252), "site", "node1"),
    (Call("clusvcadm -r site -m nobody", NO_MEMBER, 1), "site", "node1"),
    (Call("hb_standby", stays("site", "node2")), "site", "node2"),
    (Call("hb_standby foreign", "Nothing to move: node1 runs none of these resources.\n"), "site", "node1"),
    (Call("hb_takeover", stays("guest", "node1")), "guest", "node1"),
    (Call("hb_takeover local", "Nothing to move: node2 runs none of these resources.\n"), "guest", "node2"),
    (Call("hb_takeover everything", code=1, err="usage: hb_takeover [all|foreign|local|failback]"), "guest", "node2"),
)
"""Changes, each with a service and its owner afterwards."""
