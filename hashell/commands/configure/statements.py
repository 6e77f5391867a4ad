"""The statements of the configure language as commands: each adds an object to the draft.

Inside `configure`, a line such as `node show` declares a node only in a file or script, if attributes follow, or if the
cluster has a node of that name.
"""

from __future__ import annotations

from typing import Annotated

from hashell.configuration.changes import CONFIGURE
from hashell.grammar.kinds import Kind, Rest, group_candidates
from hashell.grammar.registry import command
from hashell.outcomes import Outcome, Table
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashelld.cib.document import OP_DEFAULTS, PROPERTY, RSC_DEFAULTS, Properties
from hashelld.cib.properties import properties
from hashelld.model.option import Option
from hashelld.model.options import CLUSTER_PROPERTIES, META_ATTRIBUTES, OPERATION_ATTRIBUTES
from hashelld.model.resource import pairs_of


IntoGroup = Annotated[
    str, Kind(name="group", help="add it at the end of this group", offer=group_candidates, is_known_only=True)
]


@command(
    CONFIGURE,
    "node",
    examples=("configure node node1 attributes rack=7", "configure node node2 utilization cpu=8"),
    in_web=True,
)
def configure_node(session: Session, statement: Rest) -> Outcome:
    """Describe a node: its attributes and capacities.

    Attributes that are not mentioned stay as they are.

    Inside `configure`, the commands of the level `node` come first: `node show` lists the nodes.
    """
    return _add(session, "node", statement)


@command(
    CONFIGURE,
    "primitive",
    aliases=("resource",),
    examples=(
        "configure primitive vip ocf:heartbeat:IPaddr2 params ip=10.0.0.9 op monitor interval=10s",
        "configure primitive web @web-template params port=8080",
        "configure primitive report systemd:report.timer --group apps",
        "configure primitive fence1 stonith:fence_ipmilan params ip=10.0.0.8 username=ha password=secret:bmc1",
    ),
    in_web=True,
)
def configure_primitive(session: Session, statement: Rest, *, group: IntoGroup = "") -> Outcome:
    """Define a resource.

    An agent starts, stops and monitors it. If neither the statement nor its template has a recurring monitor, it gets
    the one that the agent advises, and another for the promoted role if the agent can promote. For none, write
    `op monitor enabled=false`.

    A new resource starts at once, on any node. With --group, it starts only on the node of that group, after the other
    members.

    A parameter with the value secret:NAME is read from the file /etc/hashell/secrets/NAME on the node that runs the
    agent. The file has one line and mode 0600, and is the same on every node; `resource secret` creates it. In meta
    attributes, attributes of nodes and alerts, secret:NAME is plain text.
    """
    return _add(session, "primitive", statement, group)


@command(
    CONFIGURE,
    "rsc_template",
    examples=(
        "configure rsc_template web-template ocf:hashell:WebServer op monitor interval=10s",
        "configure rsc_template vm ocf:heartbeat:VirtualDomain params hypervisor=qemu:///system",
    ),
    in_web=True,
)
def configure_rsc_template(session: Session, statement: Rest) -> Outcome:
    """Define settings that several primitives share.

    A primitive inherits them with @TEMPLATE.
    """
    return _add(session, "rsc_template", statement)


@command(
    CONFIGURE,
    "group",
    examples=("configure group apps fs db vip", "configure group apps fs db vip meta target-role=Stopped"),
    in_web=True,
)
def configure_group(session: Session, statement: Rest) -> Outcome:
    """Keep primitives on one node, and start them in order.

    The members of a group stop in reverse order. See hashell-constraints(7).
    """
    return _add(session, "group", statement)


@command(
    CONFIGURE,
    "clone",
    examples=(
        "configure clone proxy-clone proxy",
        "configure clone proxy-clone proxy meta clone-max=3 interleave=true",
    ),
    in_web=True,
)
def configure_clone(session: Session, statement: Rest) -> Outcome:
    """Run copies of a primitive or group on several nodes."""
    return _add(session, "clone", statement)


@command(
    CONFIGURE,
    "ms",
    aliases=("master",),
    examples=("configure ms db-clone db meta promoted-max=1", "configure ms disk-clone disk meta notify=true"),
    in_web=True,
)
def configure_ms(session: Session, statement: Rest) -> Outcome:
    """Define a promotable clone, in crmsh's older spelling.

    This is the same as `promotable`.
    """
    return _add(session, "ms", statement)


@command(
    CONFIGURE,
    "promotable",
    examples=("configure promotable db-clone db", "configure promotable db-clone db meta notify=true"),
    in_web=True,
)
def configure_promotable(session: Session, statement: Rest) -> Outcome:
    """Define a clone whose instances can be promoted.

    This is `clone` with meta promotable=true.
    """
    return _add(session, "promotable", statement)


@command(
    CONFIGURE,
    "location",
    examples=(
        "configure location web-prefers-node1 web 100: node1",
        "configure location never web -inf: node3",
        "configure location in-rack-b web rule 50: rack eq b",
    ),
    in_web=True,
)
def configure_location(session: Session, statement: Rest) -> Outcome:
    """Prefer or avoid a node for a resource.

    The score sets the strength of the preference; inf and -inf are mandatory. See hashell-constraints(7).
    """
    return _add(session, "location", statement)


@command(
    CONFIGURE,
    "colocation",
    aliases=("collocation",),
    examples=(
        "configure colocation web-with-vip inf: web vip",
        "configure colocation fs-with-db inf: fs db-clone:Promoted",
        "configure colocation apart -inf: web1 web2",
    ),
    in_web=True,
)
def configure_colocation(session: Session, statement: Rest) -> Outcome:
    """Keep resources on the same node, or apart.

    The first resource runs on the same node as the second, or with a negative score on another one. See
    hashell-constraints(7).
    """
    return _add(session, "colocation", statement)


@command(
    CONFIGURE,
    "order",
    examples=("configure order fs-first Mandatory: fs web", "configure order db-first db-clone:promote web:start"),
    in_web=True,
)
def configure_order(session: Session, statement: Rest) -> Outcome:
    """Start one resource before another.

    They stop in reverse order. See hashell-constraints(7).
    """
    return _add(session, "order", statement)


@command(
    CONFIGURE,
    "bundle",
    examples=(
        "configure bundle web-bundle podman image=web replicas=2 network ip-range-start=10.0.0.20 primitive web",
        "configure bundle cache docker image=redis replicas=3",
    ),
    in_web=True,
)
def configure_bundle(session: Session, statement: Rest) -> Outcome:
    """Run a primitive in containers (Pacemaker only).

    The bundle defines their image, network and storage. hashelld does not run bundles; see hashell-agents(7).
    """
    return _add(session, "bundle", statement)


@command(CONFIGURE, "tag", examples=("configure tag shop: web db vip", "configure tag disks: fs1 fs2"), in_web=True)
def configure_tag(session: Session, statement: Rest) -> Outcome:
    """Give several objects a common name.

    A tag can be used in constraints and in `show tag:NAME`.
    """
    return _add(session, "tag", statement)


@command(
    CONFIGURE,
    "fencing_topology",
    aliases=("fencing-topology",),
    examples=(
        "configure fencing_topology node1: ipmi1 pdu1,pdu2 node2: ipmi2",
        "configure fencing_topology ipmi pdu",
    ),
    in_web=True,
)
def configure_fencing_topology(session: Session, statement: Rest) -> Outcome:
    """Define which devices fence a node, level by level.

    Devices joined by commas must all succeed. With stonith-watchdog-timeout, the last level can be `watchdog`.
    """
    return _add(session, "fencing_topology", statement)


@command(
    CONFIGURE,
    "rsc_ticket",
    examples=(
        "configure rsc_ticket db-needs-a ticketA: db loss-policy=stop",
        "configure rsc_ticket primary-site ticketA: db-clone:Promoted loss-policy=demote",
    ),
    in_web=True,
)
def configure_rsc_ticket(session: Session, statement: Rest) -> Outcome:
    """Run a resource only while the cluster holds a ticket."""
    return _add(session, "rsc_ticket", statement)


@command(
    CONFIGURE,
    "alert",
    examples=(
        "configure alert mail /usr/local/bin/mail.sh to admin@example.com",
        "configure alert log /usr/local/bin/log.sh select nodes fencing",
    ),
    in_web=True,
)
def configure_alert(session: Session, statement: Rest) -> Outcome:
    """Call a program when something happens in the cluster."""
    return _add(session, "alert", statement)


@command(
    CONFIGURE,
    "role",
    examples=("configure role operator read cib write nodeattr:standby", "configure role guest read status"),
    in_web=True,
)
def configure_role(session: Session, statement: Rest) -> Outcome:
    """Define what the holders of a role may read and write.

    Each permission applies to a part of the configuration. See hashell-security(7).
    """
    return _add(session, "role", statement)


@command(
    CONFIGURE,
    "acl_target",
    examples=("configure acl_target anna operator", "configure acl_target ben guest operator"),
    in_web=True,
)
def configure_acl_target(session: Session, statement: Rest) -> Outcome:
    """Assign roles to a user."""
    return _add(session, "acl_target", statement)


@command(
    CONFIGURE,
    "acl_group",
    examples=("configure acl_group staff operator", "configure acl_group support guest"),
    in_web=True,
)
def configure_acl_group(session: Session, statement: Rest) -> Outcome:
    """Assign roles to a group of users."""
    return _add(session, "acl_group", statement)


@command(
    CONFIGURE,
    "xml",
    examples=(
        'configure xml \'<tag id="t"><obj_ref id="web"/></tag>\'',
        'configure xml \'<node id="node1" uname="node1"/>\'',
    ),
    in_web=True,
)
def configure_xml(session: Session, statement: Rest) -> Outcome:
    """Add objects that are written as Pacemaker's XML."""
    return _add(session, "xml", statement)


@command(
    CONFIGURE,
    "update",
    examples=(
        "configure update primitive web ocf:hashell:WebServer params port=8080",
        "configure update group apps web",
    ),
    in_web=True,
)
def configure_update(session: Session, statement: Rest) -> Outcome:
    """Replace an object with a whole new statement.

    If there is no object with its id, it is added.
    """
    from hashell.commands.configure.add_statement import add
    from hashell.language.lower import Mode

    keyword, _, rest = statement.partition(" ")
    return add(session, keyword, rest, Mode.UPDATE)


@command(
    CONFIGURE, "monitor", examples=("configure monitor web 10s:20s", "configure monitor db:Promoted 5s"), in_web=True
)
def configure_monitor(session: Session, statement: Rest) -> Outcome:
    """Add a recurring monitor to a primitive.

    It replaces a monitor for the same role or interval that is exactly as the agent advises it. Without a timeout, it
    gets the advised one if the default is shorter.
    """
    return _add(session, "monitor", statement)


@command(
    CONFIGURE,
    "property",
    examples=(
        "configure property stonith-enabled=true no-quorum-policy=stop",
        "configure property -no-quorum-policy",
        "configure property",
    ),
    in_web=True,
)
def configure_property(session: Session, statement: Rest = "") -> Outcome:
    """Set, remove or list cluster properties.

    A hyphen before a name removes the property. Without any name, it lists them all.
    """
    return _add(session, PROPERTY, statement) if statement else _options(session, PROPERTY, CLUSTER_PROPERTIES)


@command(
    CONFIGURE,
    "rsc_defaults",
    examples=("configure rsc_defaults resource-stickiness=100", "configure rsc_defaults"),
    in_web=True,
)
def configure_rsc_defaults(session: Session, statement: Rest = "") -> Outcome:
    """Set, remove or list the defaults of meta attributes.

    -NAME removes a default. Without any name, it lists them all with their values.
    """
    return _add(session, RSC_DEFAULTS, statement) if statement else _options(session, RSC_DEFAULTS, META_ATTRIBUTES)


@command(CONFIGURE, "op_defaults", examples=("configure op_defaults timeout=60s", "configure op_defaults"), in_web=True)
def configure_op_defaults(session: Session, statement: Rest = "") -> Outcome:
    """Set, remove or list the defaults of operations.

    -NAME removes a default. Without any name, it lists them all with their values.
    """
    return _add(session, OP_DEFAULTS, statement) if statement else _options(session, OP_DEFAULTS, OPERATION_ATTRIBUTES)


def _add(session: Session, keyword: str, rest: str, group: str = "") -> Outcome:
    """The language is imported for those who say something in it: help does without."""
    from hashell.commands.configure.add_statement import add

    return add(session, keyword, rest, group=group)


def _options(session: Session, kind: str, known: tuple[Option, ...]) -> Outcome:
    """Every option of a kind with the value that holds; set ones first."""
    cib, is_hashelld = session.cib(), session.client.software == HASHELLD
    sets = [o.set for o in cib.objects if isinstance(o, Properties) and o.kind == kind]
    given = {pair.name: pair.value or "" for pair in pairs_of(tuple(reversed(sets)))}
    if kind == PROPERTY:
        given = {name: properties(cib).values.given(name) or value for name, value in given.items()}
    texts = {o.name: f"{o.help} {o.notice}".strip() if is_hashelld else o.help for o in known}
    described = {name: texts[option.name] for option in known for name in (option.name, *option.aliases)}
    unset = [o for o in known if given.keys().isdisjoint((o.name, *o.aliases)) and not o.deprecated]
    rows = [(name, value, "set", described.get(name, "")) for name, value in given.items()]
    rows += [(o.name, o.default or "", "default", texts[o.name]) for o in unset]
    return Table(columns=("name", "value", "from", "what"), rows=tuple(rows))
