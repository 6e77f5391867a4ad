"""A cluster with every kind of resource, for comparing our output with that of other tools."""

from __future__ import annotations

import re

import msgspec

from hashelld.cib.view import ClusterView
from hashelld.model.resource import Primitive
from tests.build import cluster


MIXED = """
cluster nodes=n1,n2,n3 fencing=yes
  primitive vip ocf:heartbeat:IPaddr2 params ip=10.0.0.9 op monitor interval=10s
  primitive a ocf:pacemaker:Dummy
  primitive b ocf:pacemaker:Dummy meta target-role=Stopped
  group g a b
  primitive c1 ocf:pacemaker:Dummy
  primitive c2 ocf:pacemaker:Dummy
  group cg c1 c2
  clone cgs cg
  primitive u ocf:pacemaker:Dummy
  clone us u meta globally-unique=true clone-max=2
  primitive off ocf:pacemaker:Dummy meta is-managed=false
  primitive db ocf:pacemaker:Stateful op monitor interval=10s role=Promoted op monitor interval=11s role=Unpromoted
  clone dbs db meta promotable=true notify=true
  location l vip -inf: n3
  location no-master dbs rule role=Promoted -inf: #uname ne n1
active vip on n1
active a on n1
active off on n2
active c1 on n1 n2
active c2 on n1
active u:0 on n1
active u:1 on n2
promoted db on n1
active db on n2
failed vip monitor on n1 rc=1 count=3 reason=it_broke
node n3 unclean
node n2 standby
attribute n1 rack=2
"""


def view_of(text: str) -> ClusterView:
    """The view, with the agents that real nodes report."""
    view = cluster(text)
    agents = {found.id: found.agent for found in view.cib.resources if isinstance(found, Primitive) and found.agent}
    agents |= {f"u:{at}": agents["u"] for at in range(2) if "u" in agents}
    nodes = tuple(
        msgspec.structs.replace(node, status=msgspec.structs.replace(node.status, agents=agents)) for node in view.nodes
    )
    return msgspec.structs.replace(view, nodes=nodes)


def shown(text: str) -> list[str]:
    """The lines, without those that name the cluster software, the time, and sections that are empty."""
    own = re.compile(r"  \* (?:Stack|Current DC|Last updated): |Migration Summary:$|$")
    return [line for line in text.splitlines() if not own.match(line)]
