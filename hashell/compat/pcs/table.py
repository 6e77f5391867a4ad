"""The phrasebook: every command of pcs, what carries it out, and hashell's own command for it.

Help, completion, the manual and the advice below a refusal are made from it.
"""

from __future__ import annotations

from functools import cache
from typing import Final

import msgspec


class Row(msgspec.Struct, frozen=True):
    """One command. `words` can have alternatives (`delete|remove`); placeholders in capitals say what can follow."""

    words: str
    arguments: str
    function: str
    """`module:function` in this package; empty if nothing here does the same."""
    own: str
    """hashell's own command or, without a function, what to do instead."""

    @property
    def path(self) -> str:
        """The command as people type it today."""
        return " ".join(word.partition("|")[0] for word in self.words.split())

    @property
    def usage(self) -> str:
        """The command with its arguments."""
        return f"pcs {self.path} {self.arguments}".rstrip()


_WORDS_MAX: Final = 5
"""No command has more words: `resource op defaults set create`."""
_VALUES: Final = "NAME=VALUE…"
_EXPRESSION: Final = "[role=ROLE] [score=SCORE] EXPRESSION"
_RESOURCE: Final = (
    ("create", f"ID AGENT {_VALUES} [op ACTION {_VALUES}] [meta {_VALUES}] [clone|promotable|--group GROUP]",
     "resources.creating:create", "configure primitive ID AGENT params NAME=VALUE … op ACTION … meta …"),
    ("delete|remove", "RESOURCE", "resources.removing:delete", "configure delete ID --cascade"),
    ("update", f"RESOURCE {_VALUES} [op ACTION {_VALUES}] [meta {_VALUES}]", "resources.values:update",
     "resource param ID set NAME VALUE"),
    ("meta", f"RESOURCE {_VALUES}", "resources.values:meta", "resource meta ID set NAME VALUE"),
    ("op add", f"RESOURCE ACTION {_VALUES}", "resources.values:operation_add", "configure monitor ID INTERVAL"),
    ("op delete|remove", "OPERATION-ID | RESOURCE ACTION NAME=VALUE…", "resources.values:operation_remove",
     "configure edit ID"),
    ("enable", "RESOURCE…", "resources.switches:enable", "resource start ID"),
    ("disable|safe-disable", "RESOURCE…", "resources.switches:disable", "resource stop ID"),
    ("manage", "RESOURCE… [--monitor]", "resources.switches:manage", "resource manage ID"),
    ("unmanage", "RESOURCE… [--monitor]", "resources.switches:unmanage", "resource unmanage ID"),
    ("group add", "GROUP RESOURCE… [--before RESOURCE|--after RESOURCE]", "resources.groups:add",
     "configure group ID MEMBER …; configure modgroup ID add MEMBER"),
    ("group delete|remove", "GROUP [RESOURCE…]", "resources.groups:remove", "configure modgroup ID remove MEMBER"),
    ("group list", "", "resources.groups:listed", "configure show type:group"),
    ("ungroup", "GROUP [RESOURCE…]", "resources.groups:remove", "configure ungroup ID"),
    ("clone", f"RESOURCE [CLONE-ID] [{_VALUES}]", "resources.clones:clone",
     "configure clone ID-clone ID meta NAME=VALUE"),
    ("promotable", f"RESOURCE [CLONE-ID] [{_VALUES}]", "resources.clones:promotable",
     "configure clone ID-clone ID meta promotable=true"),
    ("master", f"[CLONE-ID] RESOURCE [{_VALUES}]", "resources.clones:master",
     "configure clone ID-clone ID meta promotable=true"),
    ("unclone", "RESOURCE", "resources.clones:unclone", "configure delete CLONE --cascade"),
    ("move", "RESOURCE [NODE]", "resources.moves:move", "resource move ID NODE"),
    ("move-with-constraint", "RESOURCE [NODE] [lifetime=DURATION] [--promoted]", "resources.moves:move_and_keep",
     "resource move ID NODE --keep"),
    ("ban", "RESOURCE [NODE] [lifetime=DURATION] [--promoted]", "resources.moves:ban", "resource ban ID NODE"),
    ("clear", "RESOURCE [NODE]", "resources.moves:clear", "resource clear ID"),
    ("restart", "RESOURCE", "on_cluster:restart", "resource restart ID"),
    ("cleanup", "[RESOURCE] [node=NODE]", "on_cluster:cleanup", "resource cleanup ID NODE"),
    ("refresh", "[RESOURCE] [node=NODE]", "on_cluster:refresh", "resource refresh ID NODE"),
    ("failcount", "[show [RESOURCE] [node=NODE]]", "on_cluster:failcount", "resource failcount ID show"),
    ("relocate run|clear|show|dry-run", "", "", "resource clear ID; the resource then goes where its scores "
     "say: resource scores"),
    ("defaults set create", f"[id=ID] [score=SCORE] meta {_VALUES} [rule EXPRESSION]", "defaults:RESOURCE.create",
     "configure rsc_defaults ID: rule … NAME=VALUE"),
    ("defaults set update", f"ID meta {_VALUES}", "defaults:RESOURCE.set_update",
     "configure rsc_defaults ID: NAME=VALUE"),
    ("defaults set delete|remove", "ID…", "defaults:RESOURCE.set_remove", "configure delete ID"),
    ("defaults update", _VALUES, "defaults:RESOURCE.update", "configure rsc_defaults NAME=VALUE"),
    ("defaults config|show", "[--full]", "defaults:RESOURCE.shown", "configure rsc_defaults"),
    ("defaults", f"[{_VALUES}]", "defaults:RESOURCE.shown", "configure rsc_defaults NAME=VALUE"),
    ("op defaults set create", f"[id=ID] [score=SCORE] meta {_VALUES} [rule EXPRESSION]", "defaults:OPERATION.create",
     "configure op_defaults ID: rule … NAME=VALUE"),
    ("op defaults set update", f"ID meta {_VALUES}", "defaults:OPERATION.set_update",
     "configure op_defaults ID: NAME=VALUE"),
    ("op defaults set delete|remove", "ID…", "defaults:OPERATION.set_remove", "configure delete ID"),
    ("op defaults update", _VALUES, "defaults:OPERATION.update", "configure op_defaults NAME=VALUE"),
    ("op defaults config|show", "[--full]", "defaults:OPERATION.shown", "configure op_defaults"),
    ("op defaults", f"[{_VALUES}]", "defaults:OPERATION.shown", "configure op_defaults NAME=VALUE"),
    ("utilization", "[RESOURCE [NAME=NUMBER…]]", "resources.values:utilization",
     "resource utilization ID set NAME VALUE"),
    ("config|show", "[RESOURCE…]", "show_config:config", "configure show ID"),
    ("status", "[RESOURCE…]", "show_status:resources", "resource status"),
    ("list", "[FILTER]", "on_cluster:agents", "ra list ocf"),
    ("describe", "AGENT", "on_cluster:describe", "ra info AGENT"),
    ("standards", "", "on_cluster:standards", "ra classes"),
    ("providers", "", "on_cluster:providers", "ra classes"),
    ("agents", "[STANDARD[:PROVIDER]]", "on_cluster:agents", "ra list ocf PROVIDER"),
    ("debug-start", "RESOURCE", "on_cluster:debug_start", "maintenance action ID start"),
    ("debug-stop", "RESOURCE", "on_cluster:debug_stop", "maintenance action ID stop"),
    ("debug-monitor", "RESOURCE", "on_cluster:debug_monitor", "maintenance action ID monitor"),
    ("debug-promote", "RESOURCE", "on_cluster:debug_promote", "maintenance action ID promote"),
    ("debug-demote", "RESOURCE", "on_cluster:debug_demote", "maintenance action ID demote"),
    ("relations", "RESOURCE", "on_cluster:relations", "resource constraints ID"),
    ("bundle create|update|reset", "BUNDLE …", "", "configure bundle ID podman image=… network … storage …"),
    ("", "[RESOURCE…]", "show_status:resources", "resource status"),
)  # fmt: skip
_CONSTRAINT: Final = (
    ("location add", "ID RESOURCE NODE SCORE", "constraints.locations:add",
     "configure location ID RESOURCE SCORE: NODE"),
    ("location delete|remove", "CONSTRAINT", "constraints.locations:remove", "configure delete ID"),
    ("location config|show|list", "[resources|nodes …] [--full]", "constraints.show:locations",
     "configure show type:location"),
    ("location", "RESOURCE prefers|avoids NODE[=SCORE]… | RESOURCE rule EXPRESSION", "constraints.show:location",
     "configure location ID RESOURCE SCORE: NODE"),
    ("order set", "RESOURCE… [set RESOURCE…] [setoptions NAME=VALUE…]", "constraints.sets:order",
     "configure order ID A ( B C ) D"),
    ("order delete|remove", "RESOURCE…", "constraints.relations:order_remove", "configure delete ID"),
    ("order config|show|list", "[--full]", "constraints.show:orders", "configure show type:order"),
    ("order", "[ACTION] RESOURCE then [ACTION] RESOURCE [kind=KIND]", "constraints.show:order",
     "configure order ID Mandatory: A:start B:start"),
    ("colocation add", "[ROLE] RESOURCE with [ROLE] RESOURCE [SCORE]", "constraints.relations:colocation",
     "configure colocation ID SCORE: RESOURCE WITH"),
    ("colocation set", "RESOURCE… [set RESOURCE…] [setoptions NAME=VALUE…]", "constraints.sets:colocation",
     "configure colocation ID SCORE: A B C"),
    ("colocation delete|remove", "RESOURCE RESOURCE", "constraints.relations:colocation_remove", "configure delete ID"),
    ("colocation config|show|list", "[--full]", "constraints.show:colocations", "configure show type:colocation"),
    ("colocation", "[--full]", "constraints.show:colocations", "configure colocation ID SCORE: RESOURCE WITH"),
    ("ticket add", "TICKET [ROLE] RESOURCE [loss-policy=POLICY]", "constraints.relations:ticket",
     "configure rsc_ticket ID TICKET: RESOURCE"),
    ("ticket set", "RESOURCE… setoptions ticket=TICKET", "constraints.sets:ticket",
     "configure rsc_ticket ID TICKET: A B"),
    ("ticket delete|remove", "TICKET RESOURCE", "constraints.relations:ticket_remove", "configure delete ID"),
    ("ticket config|show|list", "[--full]", "constraints.show:tickets", "configure show type:rsc_ticket"),
    ("ticket", "[--full]", "constraints.show:tickets", "configure show type:rsc_ticket"),
    ("rule add", f"CONSTRAINT {_EXPRESSION}", "constraints.locations:rule_add", "configure edit ID"),
    ("rule delete|remove", "RULE", "constraints.locations:rule_remove", "configure edit ID"),
    ("delete|remove", "CONSTRAINT…", "constraints.relations:remove", "configure delete ID"),
    ("ref", "RESOURCE…", "constraints.show:references", "resource constraints ID"),
    ("config|show|list", "[--full]", "constraints.show:everything", "configure show type:location"),
    ("", "[--full]", "constraints.show:everything", "configure show type:location type:order type:colocation"),
)  # fmt: skip
_STONITH: Final = (
    ("create", f"ID AGENT {_VALUES} [op monitor {_VALUES}] [meta {_VALUES}]", "resources.creating:create_device",
     "configure primitive ID stonith:AGENT params NAME=VALUE …"),
    ("update", f"DEVICE {_VALUES}", "resources.values:update", "resource param ID set NAME VALUE"),
    ("delete|remove", "DEVICE", "resources.removing:delete", "configure delete ID --cascade"),
    ("meta", f"DEVICE {_VALUES}", "resources.values:meta", "resource meta ID set NAME VALUE"),
    ("op add", f"DEVICE ACTION {_VALUES}", "resources.values:operation_add", "configure monitor ID INTERVAL"),
    ("op delete|remove", "OPERATION-ID", "resources.values:operation_remove", "configure edit ID"),
    ("enable", "DEVICE…", "resources.switches:enable", "resource start ID"),
    ("disable", "DEVICE…", "resources.switches:disable", "resource stop ID"),
    ("level add", "LEVEL NODE DEVICE…", "levels:add", "configure fencing_topology NODE: DEVICE,DEVICE DEVICE"),
    ("level delete|remove", "LEVEL [NODE] [DEVICE…]", "levels:remove", "configure edit fencing_topology"),
    ("level clear", "[NODE|DEVICE…]", "levels:clear", "configure delete fencing_topology"),
    ("level verify", "", "levels:verify", "configure verify"),
    ("level config", "", "levels:shown", "configure show fencing_topology"),
    ("level", "", "levels:shown", "configure show fencing_topology"),
    ("fence", "NODE", "on_cluster:fence", "node fence NODE"),
    ("confirm", "NODE [--force]", "on_cluster:confirm", "node fence NODE --confirm"),
    ("history show", "[NODE]", "on_cluster:fence_history", "node fence-history NODE"),
    ("history", "[NODE]", "on_cluster:fence_history", "node fence-history NODE"),
    ("cleanup", "[DEVICE] [node=NODE]", "on_cluster:cleanup", "resource cleanup ID NODE"),
    ("refresh", "[DEVICE] [node=NODE]", "on_cluster:refresh", "resource refresh ID NODE"),
    ("config|show", "[DEVICE…]", "show_config:devices", "configure show ID"),
    ("status", "", "show_status:devices", "resource status"),
    ("list", "[FILTER]", "on_cluster:fence_agents", "ra list stonith"),
    ("describe", "AGENT", "on_cluster:describe_device", "ra info stonith:AGENT"),
    ("sbd", "", "", "[watchdog] and [quorum.disk] in hashelld.toml: see hashelld-fencing(7)"),
    ("update-scsi-devices", "", "", "resource param ID set devices …"),
    ("", "", "show_status:devices", "resource status"),
)  # fmt: skip
_NODE: Final = (
    ("standby", "[NODE…|--all]", "nodes:standby", "node standby NODE"),
    ("unstandby", "[NODE…|--all]", "nodes:unstandby", "node online NODE"),
    ("maintenance", "[NODE…|--all]", "nodes:maintenance", "node maintenance NODE"),
    ("unmaintenance", "[NODE…|--all]", "nodes:unmaintenance", "node ready NODE"),
    ("attribute", f"[NODE [{_VALUES}]]", "nodes:attribute", "node attribute NODE set NAME VALUE"),
    ("utilization", "[NODE [NAME=NUMBER…]]", "nodes:utilization", "node utilization NODE set NAME VALUE"),
    ("", "", "", "node show"),
)
_CLUSTER: Final = (
    ("start", "[NODE…|--all]", "on_cluster:start", "cluster start NODE"),
    ("stop", "[NODE…|--all]", "on_cluster:stop", "cluster stop NODE"),
    ("enable", "[NODE…|--all]", "on_cluster:enable", "cluster enable NODE"),
    ("disable", "[NODE…|--all]", "on_cluster:disable", "cluster disable NODE"),
    ("status", "", "on_cluster:cluster_status", "cluster status"),
    ("cib-push", "FILE [diff-against=FILE]", "files:push", "configure load replace FILE"),
    ("cib-upgrade", "", "on_cluster:cib_upgrade", "configure upgrade"),
    ("cib", "[FILE] [scope=SCOPE]", "files:get", "configure show xml; configure save xml FILE"),
    ("edit", "", "on_cluster:edit", "configure edit"),
    ("verify", "", "on_cluster:verify", "configure verify"),
    ("report", "[FILE]", "on_cluster:report", "report FILE"),
    ("standby", "[NODE…|--all]", "nodes:standby", "node standby NODE"),
    ("unstandby", "[NODE…|--all]", "nodes:unstandby", "node online NODE"),
    ("node delete|remove", "NODE", "on_cluster:node_remove", "cluster remove NODE"),
    ("node add", "NODE", "", "cluster add NODE=ADDRESS, then on the new node: cluster join TOKEN"),
    ("node add-remote|add-guest", "", "", "configure primitive ID ocf:pacemaker:remote params server=ADDRESS"),
    ("node clear", "NODE", "on_cluster:node_remove", "cluster remove NODE"),
    ("setup", "NAME NODE…", "", "cluster init NODE=ADDRESS NODE=ADDRESS --name NAME, then on the others: cluster join "
     "TOKEN"),
    ("auth", "", "", "cluster token, and on the new node: cluster join TOKEN"),
    ("destroy", "", "", "cluster stop, then delete the folder [node] state of hashelld.toml"),
    ("sync|corosync|reload|link|uidgid|authkey|config", "", "", "cluster status and cluster links show the members; "
     "hashelld.toml has them"),
    ("kill", "", "", "cluster stop"),
    ("", "", "on_cluster:cluster_status", "cluster status"),
)  # fmt: skip
_OTHERS: Final = (
    ("property set", f"{_VALUES}", "properties:set_", "configure property NAME=VALUE"),
    ("property unset", "NAME…", "properties:unset", "configure property -NAME"),
    ("property config|show|list", "[NAME…] [--all|--defaults]", "properties:shown", "configure property"),
    ("property", "[--all|--defaults]", "properties:shown", "configure property"),
    ("tag create", "ID RESOURCE…", "tags:create", "configure tag ID RESOURCE …"),
    ("tag delete|remove", "TAG…", "tags:remove", "configure delete ID"),
    ("tag update", "TAG [add RESOURCE…] [remove RESOURCE…]", "tags:update", "configure edit ID"),
    ("tag config|list", "[TAG…]", "tags:shown", "configure show type:tag"),
    ("tag", "", "tags:shown", "configure show type:tag"),
    ("alert create", f"path=PATH [id=ID] [options {_VALUES}] [meta {_VALUES}]", "alerts:create",
     "configure alert ID PATH attributes NAME=VALUE"),
    ("alert update", f"ALERT [path=PATH] [options {_VALUES}] [meta {_VALUES}]", "alerts:update", "configure edit ID"),
    ("alert delete|remove", "ALERT…", "alerts:remove", "configure delete ID"),
    ("alert recipient add", f"ALERT value=VALUE [id=ID] [options {_VALUES}]", "alerts:recipient_add",
     "configure alert ID PATH to VALUE"),
    ("alert recipient update", f"RECIPIENT [value=VALUE] [options {_VALUES}]", "alerts:recipient_update",
     "configure edit ID"),
    ("alert recipient delete|remove", "RECIPIENT…", "alerts:recipient_remove", "configure edit ID"),
    ("alert config|show", "", "alerts:shown", "configure show type:alert"),
    ("alert", "", "alerts:shown", "configure show type:alert"),
    ("acl enable", "", "rights:enable", "configure property enable-acl=true"),
    ("acl disable", "", "rights:disable", "configure property enable-acl=false"),
    ("acl role create", "ID [description=TEXT] [read|write|deny xpath|id TARGET]…", "rights:role_create",
     "configure role ID read XPATH write ref:ID"),
    ("acl role delete|remove", "ROLE [--autodelete]", "rights:role_delete", "configure delete ID --cascade"),
    ("acl role assign", "ROLE [to] [user|group] NAME", "rights:assign", "configure acl_target NAME ROLE …"),
    ("acl role unassign", "ROLE [from] [user|group] NAME", "rights:unassign", "configure acl_target NAME ROLE …"),
    ("acl user create", "NAME [ROLE…]", "rights:user_create", "configure acl_target NAME ROLE …"),
    ("acl user delete|remove", "NAME", "rights:user_delete", "configure delete NAME"),
    ("acl group create", "NAME [ROLE…]", "rights:group_create", "configure acl_group NAME ROLE …"),
    ("acl group delete|remove", "NAME", "rights:group_delete", "configure delete NAME"),
    ("acl permission add", "ROLE (read|write|deny xpath|id TARGET)…", "rights:permission_add", "configure edit ROLE"),
    ("acl permission delete|remove", "PERMISSION", "rights:permission_delete", "configure edit ROLE"),
    ("acl config|show", "", "rights:shown", "configure show type:role type:acl_target"),
    ("acl", "", "rights:shown", "configure show type:role type:acl_target"),
    ("status resources", "", "show_status:resources", "resource status"),
    ("status cluster", "", "on_cluster:cluster_status", "cluster status"),
    ("status nodes", "", "on_cluster:nodes", "node show"),
    ("status quorum|corosync", "", "on_cluster:quorum", "cluster quorum"),
    ("status xml", "", "on_cluster:status_json", "status --json"),
    ("status pcsd|booth|qdevice", "", "", "status"),
    ("status status", "[--full]", "show_status:status", "status"),
    ("status", "[--full]", "show_status:status", "status"),
    ("config show", "", "show_config:everything", "configure show"),
    ("config checkpoint", "", "", "history log; configure rollback VERSION"),
    ("config backup|restore", "", "", "configure save FILE; configure load replace FILE"),
    ("config", "", "show_config:everything", "configure show"),
    ("quorum status", "", "on_cluster:quorum", "cluster quorum"),
    ("quorum config", "", "on_cluster:quorum", "cluster quorum"),
    ("quorum expected-votes", "VOTES", "", "cluster quorum votes NODE VOTES"),
    ("quorum unblock", "[--force]", "on_cluster:unblock", "cluster quorum force-start"),
    ("quorum device", "", "", "an arbiter, cluster init … --arbiter NODE: see hashelld-quorum(7)"),
    ("quorum update", "", "on_cluster:quorum_update", "cluster quorum set OPTION VALUE"),
    ("quorum", "", "on_cluster:quorum", "cluster quorum"),
    ("host", "", "", "cluster token, and on the new node: cluster join TOKEN"),
    ("pcsd|client", "", "", "nothing, there is no second daemon"),
    ("qdevice", "", "", "an arbiter, cluster init … --arbiter NODE: see hashelld-quorum(7)"),
    ("booth|dr", "", "", "cluster ticket grant TICKET, by hand at one site at a time"),
)  # fmt: skip


@cache
def rows() -> tuple[Row, ...]:
    """All commands."""
    families = {
        "resource": _RESOURCE,
        "constraint": _CONSTRAINT,
        "stonith": _STONITH,
        "node": _NODE,
        "cluster": _CLUSTER,
    }
    found = [Row(f"{name} {words}".strip(), *rest) for name, family in families.items() for words, *rest in family]
    return (*found, *(Row(*row) for row in _OTHERS))


@cache
def _by_path() -> dict[tuple[str, ...], Row]:
    found: dict[tuple[str, ...], Row] = {}
    for row in rows():
        paths: list[tuple[str, ...]] = [()]
        for word in row.words.split():
            paths = [(*path, one) for path in paths for one in word.split("|")]
        found.update(dict.fromkeys(paths, row))
    return found


def find(words: tuple[str, ...]) -> tuple[Row, tuple[str, ...]] | None:
    """The command that a line begins with, and the words behind it."""
    known = _by_path()
    for used in range(min(len(words), _WORDS_MAX), 0, -1):
        row = known.get(words[:used])
        if row is not None:
            # What follows a family's name alone is a command that does not exist.
            return None if used == 1 and row.function and words[1:] else (row, words[used:])
    return None


def next_words(before: tuple[str, ...]) -> dict[str, str]:
    """The words that can follow these, with hashell's own command for each."""
    found: dict[str, str] = {}
    for path, row in _by_path().items():
        if len(path) > len(before) and path[: len(before)] == before:
            found.setdefault(path[len(before)], row.own if len(path) == len(before) + 1 else "")
    return found
