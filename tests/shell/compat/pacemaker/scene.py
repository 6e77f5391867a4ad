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

BUSY = """
cluster nodes=n1,n2,n3 fencing=no
  node n1 attributes db-data-status=LATEST rack=1 standby=off
  node n2 attributes maintenance=off
  node n3 attributes rack=3
  primitive up ocf:pacemaker:Dummy
  primitive down ocf:pacemaker:Dummy meta target-role=Stopped
  primitive vm ocf:pacemaker:Dummy meta allow-migrate=true
  primitive watched ocf:pacemaker:Dummy op monitor interval=10s
  primitive db ocf:pacemaker:Stateful
  clone dbs db meta promotable=true
  primitive old ocf:pacemaker:Stateful
  clone olds old meta promotable=true
  primitive w ocf:pacemaker:Dummy
  clone ws w
node n3 offline
pending up start on n1
active down on n2
pending down stop on n2
active vm on n1
pending vm migrate_to on n1 with=n2
active watched on n2 watched=no
pending watched monitor on n2 interval=10s
active db on n1 n2
pending db promote on n1
promoted old on n2
pending old demote on n2
active w on n1
pending w start on n2
attribute n1 rack=2 master-db=10
"""
"""Each kind of operation is under way."""
INHERITING = """
cluster nodes=n1,n2 fencing=no
  node n2 attributes site=far
  rsc_defaults migration-threshold=5 owner=defaults
  rsc_template base ocf:pacemaker:Dummy params fake=template state=/t meta owner=template utilization cpu=4 ram=8
  primitive made @base params state=/own utilization ram=1
  primitive own ocf:pacemaker:Dummy meta owner=own migration-threshold=1
  primitive member ocf:pacemaker:Dummy
  group g own member params fake=group meta owner=group priority=3
  clone gs g params state=/clone meta owner=clone interleave=true
  primitive db ocf:pacemaker:Stateful
  clone dbs db meta promotable=true notify=true owner=clone
  primitive u ocf:pacemaker:Dummy params fake=unique
  clone us u meta globally-unique=true resource-stickiness=7
  primitive ruled ocf:pacemaker:Dummy params 2: rule site eq far fake=far params 1: fake=near \\
    meta 2: rule date lt 1960-01-01 owner=past meta 1: owner=present
  primitive idle ocf:pacemaker:Dummy params 2: rule site eq far fake=far params 1: fake=near
active ruled on n2
active db on n1 n2
"""
"""Values that are configured somewhere else than in the resource."""
VALUES = {
    "-r db --meta -g notify": "true",
    "-r db:1 --meta -g notify": "true",
    "-r db --meta -g migration-threshold": "5",
    "-r db --meta -g owner": "clone",
    "-r db --meta -g resource-stickiness": "1",
    "-r db --meta -g globally-unique": "false",
    "-r dbs --meta -g migration-threshold": "5",
    "-r u:1 --meta -g resource-stickiness": "7",
    "-r u:1 -g fake": "unique",
    "-r own --meta -g owner": "own",
    "-r own --meta -g migration-threshold": "1",
    "-r member --meta -g owner": "group",
    "-r member:0 --meta -g interleave": "true",
    "-r g --meta -g interleave": "true",
    "-r member -g fake": "group",
    "-r member -g state": "/clone",
    "-r made --meta -g owner": "template",
    "-r made -g fake": "template",
    "-r made -g state": "/own",
    "-r made -z -g cpu": "4",
    "-r made -z -g ram": "1",
    "-r ruled -g fake": "far",
    "-r idle -g fake": "near",
    "-r ruled --meta -g owner": "present",
    "-r idle --meta -g owner": "defaults",
    "-r idle --meta -g notify": None,
    "-r idle -z -g cpu": None,
    "-r nobody -g fake": None,
}
"""What `crm_resource` finds there."""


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
    return [line.partition(", feature set")[0] for line in text.splitlines() if not own.match(line)]
