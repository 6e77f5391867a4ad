"""The phrasebook: every command of pcs, what it takes, what carries it out, and hashell's own command for it.

Help, completion, the manual and the advice below a refusal are made from it.
"""

from __future__ import annotations

from functools import cache
from typing import Final

import msgspec


class Row(msgspec.Struct, frozen=True):
    """One command. `words` can have alternatives (`delete|remove`); placeholders in capitals say what can follow.

    More words than `arguments` has places for are refused, and so is a `name=` that it does not show.
    """

    words: str
    arguments: str
    function: str
    """`module:function` in this package; empty if nothing here does the same."""
    own: str
    """hashell's own command or, without a function, what to do instead."""
    options: str = ""
    """The options that it carries out, then in parentheses those that are harmless. All others are refused."""

    @property
    def carried_out(self) -> frozenset[str]:
        """The options that make a difference; the function can read no others."""
        return frozenset(self.options.partition("(")[0].split())

    @property
    def ignored(self) -> frozenset[str]:
        """The options in parentheses; `options.HARMLESS` has the reasons."""
        return frozenset(self.options.partition("(")[2].rstrip(")").split())

    @property
    def path(self) -> str:
        """The command as people type it today."""
        return " ".join(word.partition("|")[0] for word in self.words.split())

    @property
    def usage(self) -> str:
        """The command with its arguments."""
        return f"pcs {self.path} {self.arguments}".rstrip()

    @property
    def synopsis(self) -> str:
        """The command with its arguments, and the options that it carries out."""
        names = self.options.partition("(")[0].split()
        return " ".join((self.usage, *(f"[{name}{_PLACEHOLDERS.get(name, '')}]" for name in names)))


_PLACEHOLDERS: Final = {
    "-f": " FILE",
    "--after": " RESOURCE",
    "--before": " RESOURCE",
    "--group": " GROUP",
    "--name": " NAME",
    "--node": " NODE",
    "--output-format": " FORMAT",
    "--wait": "[=SECONDS]",
}
_LONGEST_COMMAND_WORDS: Final = 5
"""No command has more words: `resource op defaults set create`."""
_VALUES: Final = "NAME=VALUE…"
_EXPRESSION: Final = "[role=ROLE] [score=SCORE] EXPRESSION"
_RESOURCE: Final = (
    ("create", f"ID AGENT {_VALUES} [op ACTION {_VALUES}] [meta {_VALUES}] [clone|promotable|bundle …]",
     "resources.creating:create", "resource create ID AGENT NAME=VALUE … op ACTION … meta …",
     "-f --force --wait --group --before --after --disabled --no-default-ops --future --agent-validation"),
    ("delete|remove", "RESOURCE…", "resources.removing:delete", "resource delete ID",
     "-f --force --wait --no-stop (--future)"),
    ("update", f"RESOURCE {_VALUES} [op ACTION {_VALUES}] [meta {_VALUES}]", "resources.values:update",
     "resource update ID NAME=VALUE …", "-f --force --wait --agent-validation"),
    ("meta", f"RESOURCE {_VALUES}", "resources.values:meta", "resource update ID meta NAME=VALUE", "-f --wait"),
    ("op add", f"RESOURCE ACTION {_VALUES}", "resources.values:operation_add", "configure monitor ID INTERVAL",
     "-f --force --wait"),
    ("op delete|remove", "OPERATION-ID | RESOURCE ACTION NAME=VALUE…", "resources.values:operation_remove",
     "configure edit ID", "-f --wait"),
    ("enable", "RESOURCE…", "resources.switches:enable", "resource start ID", "-f --wait"),
    ("disable", "RESOURCE…", "resources.switches:disable", "resource stop ID",
     "-f --wait --safe --no-strict --simulate --brief"),
    ("safe-disable", "RESOURCE…", "resources.switches:safe_disable", "resource stop ID --dry-run; resource stop ID",
     "--force --wait --no-strict --simulate --brief"),
    ("manage", "RESOURCE…", "resources.switches:manage", "resource manage ID", "-f --wait --monitor"),
    ("unmanage", "RESOURCE…", "resources.switches:unmanage", "resource unmanage ID", "-f --wait --monitor"),
    ("group add", "GROUP RESOURCE…", "resources.groups:add",
     "configure group ID MEMBER …; configure modgroup ID add MEMBER", "-f --wait --before --after"),
    ("group delete|remove", "GROUP [RESOURCE…]", "resources.groups:remove",
     "configure modgroup ID remove MEMBER; configure ungroup ID", "-f --wait"),
    ("group list", "", "resources.groups:listed", "configure show type:group", "-f"),
    ("ungroup", "GROUP [RESOURCE…]", "resources.groups:remove", "configure ungroup ID", "-f --wait"),
    ("clone", f"RESOURCE [CLONE-ID] [{_VALUES}]", "resources.clones:clone",
     "configure clone ID-clone ID meta NAME=VALUE", "-f --wait"),
    ("promotable", f"RESOURCE [CLONE-ID] [{_VALUES}]", "resources.clones:promotable",
     "configure clone ID-clone ID meta promotable=true", "-f --wait"),
    ("master", f"[CLONE-ID] RESOURCE [{_VALUES}]", "resources.clones:master",
     "configure clone ID-clone ID meta promotable=true", "-f --wait"),
    ("unclone", "RESOURCE", "resources.clones:unclone", "configure delete CLONE --cascade", "-f --wait"),
    ("move", "RESOURCE [NODE] [lifetime=DURATION]", "resources.moves:move", "resource move ID NODE",
     "--wait --promoted --master --strict (--autodelete)"),
    ("move-with-constraint", "RESOURCE [NODE] [lifetime=DURATION]", "resources.moves:move_and_keep",
     "resource move ID NODE --keep", "-f --wait --promoted --master"),
    ("ban", "RESOURCE [NODE] [lifetime=DURATION]", "resources.moves:ban", "resource ban ID NODE",
     "-f --wait --promoted --master"),
    ("clear", "RESOURCE [NODE]", "resources.moves:clear", "resource clear ID",
     "-f --wait --expired --promoted --master"),
    ("restart", "RESOURCE [NODE]", "on_cluster:restart", "resource restart ID NODE", "--wait"),
    ("cleanup", "[RESOURCE] [node=NODE] [operation=OPERATION] [interval=INTERVAL]", "resources.failures:cleanup",
     "resource cleanup ID NODE", "--strict --node --wait (--all)"),
    ("refresh", "[RESOURCE] [node=NODE]", "resources.failures:refresh", "resource refresh ID NODE",
     "--strict --node --wait (--all)"),
    ("failcount reset", "RESOURCE [NODE]", "resources.failures:reset", "resource failcount ID delete NODE"),
    ("failcount show", "[RESOURCE] [NODE] [node=NODE] [operation=OPERATION] [interval=INTERVAL]",
     "reading.failcounts:shown", "resource failcount ID show", "-f --full"),
    ("failcount", "[RESOURCE] [node=NODE] [operation=OPERATION] [interval=INTERVAL]", "reading.failcounts:shown",
     "resource failcount ID show", "-f --full"),
    ("relocate run", "[RESOURCE…]", "on_cluster:relocate", "failback ID", "--wait"),
    ("relocate show|dry-run", "[RESOURCE…]", "on_cluster:relocation", "failback ID --dry-run"),
    ("relocate clear", "", "reading.status:nothing", "nothing, failback leaves no constraint behind"),
    ("defaults set create", f"[id=ID] [score=SCORE] meta {_VALUES} [rule EXPRESSION]", "defaults:RESOURCE.create",
     "configure rsc_defaults ID: rule … NAME=VALUE", "-f --wait"),
    ("defaults set update", f"ID meta {_VALUES}", "defaults:RESOURCE.set_update",
     "configure rsc_defaults ID: NAME=VALUE", "-f --wait"),
    ("defaults set delete|remove", "ID…", "defaults:RESOURCE.set_remove", "configure delete ID", "-f --wait"),
    ("defaults update", _VALUES, "defaults:RESOURCE.update", "configure rsc_defaults NAME=VALUE", "-f --wait"),
    ("defaults config|show", "", "reading.configs:resource_defaults", "configure rsc_defaults",
     "-f --full --all --no-expire-check --output-format"),
    ("defaults", f"[{_VALUES}]", "reading.configs:resource_defaults", "configure rsc_defaults NAME=VALUE",
     "-f --wait --full --all --no-expire-check --output-format"),
    ("op defaults set create", f"[id=ID] [score=SCORE] meta {_VALUES} [rule EXPRESSION]", "defaults:OPERATION.create",
     "configure op_defaults ID: rule … NAME=VALUE", "-f --wait"),
    ("op defaults set update", f"ID meta {_VALUES}", "defaults:OPERATION.set_update",
     "configure op_defaults ID: NAME=VALUE", "-f --wait"),
    ("op defaults set delete|remove", "ID…", "defaults:OPERATION.set_remove", "configure delete ID", "-f --wait"),
    ("op defaults update", _VALUES, "defaults:OPERATION.update", "configure op_defaults NAME=VALUE", "-f --wait"),
    ("op defaults config|show", "", "reading.configs:operation_defaults", "configure op_defaults",
     "-f --full --all --no-expire-check --output-format"),
    ("op defaults", f"[{_VALUES}]", "reading.configs:operation_defaults", "configure op_defaults NAME=VALUE",
     "-f --wait --full --all --no-expire-check --output-format"),
    ("utilization", "[RESOURCE [NAME=NUMBER…]]", "resources.values:utilization",
     "resource utilization ID set NAME VALUE", "-f --wait"),
    ("config|show", "[RESOURCE…]", "reading.configs:resources", "configure show ID",
     "-f --output-format (--all --show-secrets)"),
    ("status", "[RESOURCE…] [node=NODE]", "reading.status:resources", "resource status", "-f --hide-inactive"),
    ("list", "[FILTER]", "reading.agents:resource_agents", "ra list ocf", "-f --nodesc"),
    ("describe", "AGENT", "on_cluster:describe", "ra info AGENT", "-f"),
    ("standards", "", "on_cluster:standards", "ra classes", "-f"),
    ("providers", "", "on_cluster:providers", "ra classes", "-f"),
    ("agents", "[STANDARD[:PROVIDER]]", "reading.agents:types", "ra list ocf PROVIDER", "-f (--nodesc)"),
    ("debug-start", "RESOURCE", "on_cluster:debug_start", "maintenance action ID start", "--force"),
    ("debug-stop", "RESOURCE", "on_cluster:debug_stop", "maintenance action ID stop", "--force"),
    ("debug-monitor", "RESOURCE", "on_cluster:debug_monitor", "maintenance action ID monitor"),
    ("debug-promote", "RESOURCE", "on_cluster:debug_promote", "maintenance action ID promote", "--force"),
    ("debug-demote", "RESOURCE", "on_cluster:debug_demote", "maintenance action ID demote", "--force"),
    ("relations", "RESOURCE", "on_cluster:relations", "resource constraints ID", "-f"),
    ("bundle create", f"ID container TYPE {_VALUES} [network|port-map|storage-map|meta {_VALUES}]…",
     "resources.bundles:create", "configure bundle ID podman image=… network … storage …", "-f --wait --disabled"),
    ("bundle update", f"RESOURCE [container|network|meta {_VALUES}]… [port-map|storage-map add|remove …]…",
     "resources.bundles:update", "configure edit ID", "-f --wait"),
    ("bundle reset", f"RESOURCE container {_VALUES} [network|port-map|storage-map|meta {_VALUES}]…",
     "resources.bundles:reset", "configure edit ID", "-f --wait --disabled"),
    ("", "[RESOURCE…] [node=NODE]", "reading.status:resources", "resource status", "-f --hide-inactive --full"),
)  # fmt: skip
_CONSTRAINT: Final = (
    ("location add", f"ID RESOURCE NODE [score=]SCORE [{_VALUES}]", "constraints.locations:add",
     "configure location ID RESOURCE SCORE: NODE", "-f --force --wait (--autocorrect)"),
    ("location delete|remove", "CONSTRAINT…", "constraints.locations:remove", "configure delete ID", "-f --wait"),
    ("location config|show|list", "[resources|nodes …]", "reading.configs:location_constraints",
     "configure show type:location", "-f --full --all --output-format"),
    ("location", "RESOURCE prefers|avoids NODE[=SCORE]… | RESOURCE rule EXPRESSION", "reading.configs:location",
     "configure location ID RESOURCE SCORE: NODE", "-f --force --wait --full --all --output-format (--autocorrect)"),
    ("order set", "RESOURCE… [set RESOURCE…] [setoptions NAME=VALUE…]", "constraints.sets:order",
     "configure order ID A ( B C ) D", "-f --force --wait (--autocorrect)"),
    ("order delete|remove", "RESOURCE…", "constraints.relations:order_remove", "configure delete ID", "-f --wait"),
    ("order config|show|list", "", "reading.configs:orders", "configure show type:order",
     "-f --full --output-format (--all)"),
    ("order", "[ACTION] RESOURCE then [ACTION] RESOURCE [NAME=VALUE…]", "reading.configs:order",
     "configure order ID Mandatory: A:start B:start", "-f --force --wait --full --output-format (--all --autocorrect)"),
    ("colocation add", "[ROLE] RESOURCE with [ROLE] RESOURCE [SCORE] [NAME=VALUE…]", "constraints.relations:colocation",
     "configure colocation ID SCORE: RESOURCE WITH", "-f --force --wait (--autocorrect)"),
    ("colocation set", "RESOURCE… [set RESOURCE…] [setoptions NAME=VALUE…]", "constraints.sets:colocation",
     "configure colocation ID SCORE: A B C", "-f --force --wait (--autocorrect)"),
    ("colocation delete|remove", "RESOURCE RESOURCE", "constraints.relations:colocation_remove", "configure delete ID",
     "-f --wait"),
    ("colocation config|show|list", "", "reading.configs:colocations", "configure show type:colocation",
     "-f --full --output-format (--all)"),
    ("colocation", "", "reading.configs:colocations", "configure colocation ID SCORE: RESOURCE WITH",
     "-f --full --output-format (--all)"),
    ("ticket add", "TICKET [ROLE] RESOURCE [loss-policy=POLICY] [id=ID]", "constraints.relations:ticket",
     "configure rsc_ticket ID TICKET: RESOURCE", "-f --force --wait (--autocorrect)"),
    ("ticket set", "RESOURCE… setoptions ticket=TICKET [NAME=VALUE…]", "constraints.sets:ticket",
     "configure rsc_ticket ID TICKET: A B", "-f --force --wait (--autocorrect)"),
    ("ticket delete|remove", "TICKET RESOURCE", "constraints.relations:ticket_remove", "configure delete ID",
     "-f --wait"),
    ("ticket config|show|list", "", "reading.configs:tickets", "configure show type:rsc_ticket",
     "-f --full --output-format (--all)"),
    ("ticket", "", "reading.configs:tickets", "configure show type:rsc_ticket", "-f --full --output-format (--all)"),
    ("rule add", f"CONSTRAINT {_EXPRESSION}", "constraints.locations:rule_add", "configure edit ID",
     "-f --force --wait (--autocorrect)"),
    ("rule delete|remove", "RULE", "constraints.locations:rule_remove", "configure edit ID", "-f --wait"),
    ("delete|remove", "CONSTRAINT…", "constraints.relations:remove", "configure delete ID", "-f --wait"),
    ("ref", "RESOURCE…", "constraints.show:references", "resource constraints ID", "-f"),
    ("config|show|list", "", "reading.configs:constraints", "constraint list",
     "-f --full --all --output-format"),
    ("", "", "reading.configs:constraints", "configure show type:location type:order type:colocation",
     "-f --full --all --output-format"),
)  # fmt: skip
_STONITH: Final = (
    ("create", f"ID AGENT {_VALUES} [op monitor {_VALUES}] [meta {_VALUES}]", "resources.creating:create_device",
     "stonith create ID AGENT NAME=VALUE …",
     "-f --force --wait --group --before --after --disabled --agent-validation (--no-default-ops)"),
    ("update", f"DEVICE {_VALUES}", "resources.values:update", "stonith update ID NAME=VALUE …",
     "-f --force --wait --agent-validation"),
    ("delete|remove", "DEVICE…", "resources.removing:delete", "stonith delete ID",
     "-f --force --wait --no-stop (--future)"),
    ("meta", f"DEVICE {_VALUES}", "resources.values:meta", "stonith update ID meta NAME=VALUE", "-f --wait"),
    ("op add", f"DEVICE ACTION {_VALUES}", "resources.values:operation_add", "configure monitor ID INTERVAL",
     "-f --force --wait"),
    ("op delete|remove", "OPERATION-ID | DEVICE ACTION NAME=VALUE…", "resources.values:operation_remove",
     "configure edit ID", "-f --wait"),
    ("enable", "DEVICE…", "resources.switches:enable", "stonith enable ID", "-f --wait"),
    ("disable", "DEVICE…", "resources.switches:stop", "resource stop ID", "-f --wait"),
    ("level add", "LEVEL NODE DEVICE… [id=ID]", "levels:add", "configure fencing_topology NODE: DEVICE,DEVICE DEVICE",
     "-f --force --wait"),
    ("level delete|remove", "LEVEL [NODE] [DEVICE…]", "levels:remove", "configure edit fencing_topology", "-f --wait"),
    ("level clear", "[NODE|DEVICE…]", "levels:clear", "configure delete fencing_topology", "-f --wait"),
    ("level verify", "", "levels:verify", "configure verify", "-f"),
    ("level config", "", "reading.configs:fencing_levels", "configure show fencing_topology",
     "-f --output-format"),
    ("level", "", "reading.configs:fencing_levels", "configure show fencing_topology", "-f --output-format"),
    ("fence", "NODE", "on_cluster:fence", "node fence NODE", "--off (--wait)"),
    ("confirm", "NODE", "on_cluster:confirm", "node fence NODE --confirm", "--force --yes"),
    ("history show", "[NODE]", "on_cluster:fence_history", "node fence-history NODE"),
    ("history cleanup|update", "", "",
     "node fence-history NODE; the history is the same on all nodes, and blocks nothing"),
    ("history", "[NODE]", "on_cluster:fence_history", "node fence-history NODE"),
    ("cleanup", "[DEVICE] [node=NODE] [operation=OPERATION] [interval=INTERVAL]", "resources.failures:cleanup",
     "resource cleanup ID NODE", "--strict --node --wait (--all)"),
    ("refresh", "[DEVICE] [node=NODE]", "resources.failures:refresh", "resource refresh ID NODE",
     "--strict --node --wait (--all)"),
    ("config|show", "[DEVICE…]", "reading.configs:devices", "configure show ID",
     "-f --output-format (--show-secrets)"),
    ("status", "[DEVICE…] [node=NODE]", "reading.status:devices", "stonith status", "-f --hide-inactive"),
    ("list", "[FILTER]", "reading.agents:fence_agents", "ra list stonith", "-f --nodesc"),
    ("describe", "AGENT", "on_cluster:describe_device", "ra info stonith:AGENT", "-f"),
    ("sbd status", "", "on_cluster:sbd", "cluster sbd", "(--full)"),
    ("sbd config", "", "on_cluster:sbd", "cluster sbd"),
    ("sbd", "", "", "cluster sbd setup DISK…, which also creates the fencing device; see hashell-sbd(7)"),
    ("update-scsi-devices", "", "", "stonith update ID devices=…"),
    ("", "[DEVICE…] [node=NODE]", "reading.status:devices", "stonith status", "-f --hide-inactive --full"),
)  # fmt: skip
_NODE: Final = (
    ("standby", "[NODE…]", "nodes:standby", "node standby NODE", "-f --wait --all"),
    ("unstandby", "[NODE…]", "nodes:unstandby", "node online NODE", "-f --wait --all"),
    ("maintenance", "[NODE…]", "nodes:maintenance", "node maintenance NODE", "-f --wait --all"),
    ("unmaintenance", "[NODE…]", "nodes:unmaintenance", "node ready NODE", "-f --wait --all"),
    (
        "attribute",
        f"[NODE [{_VALUES}]]",
        "reading.configs:node_attributes",
        "node attribute NODE set NAME VALUE",
        "-f --force --wait --name --output-format",
    ),
    (
        "utilization",
        "[NODE [NAME=NUMBER…]]",
        "reading.configs:node_utilization",
        "node utilization NODE set NAME VALUE",
        "-f --wait --name --output-format",
    ),
    ("", "", "", "node show"),
)
_CLUSTER: Final = (
    ("start", "[NODE…]", "daemons:start", "cluster start NODE", "--all --wait"),
    ("stop", "[NODE…]", "daemons:stop", "cluster stop NODE", "--all --force --yes (--wait)"),
    ("enable", "[NODE…]", "daemons:enable", "cluster enable NODE", "--all"),
    ("disable", "[NODE…]", "daemons:disable", "cluster disable NODE", "--all"),
    ("status", "", "reading.status:cluster", "cluster status", "-f"),
    ("cib-push", "FILE [diff-against=FILE] [scope=SCOPE]", "files:push", "configure load replace FILE",
     "-f --force --wait --config"),
    ("cib-upgrade", "", "on_cluster:cib_upgrade", "configure upgrade", "-f"),
    ("cib", "[FILE] [scope=SCOPE]", "files:get", "configure show xml; configure save xml FILE", "-f --config"),
    ("edit", "", "on_cluster:edit", "configure edit", "-f --wait (--config)"),
    ("verify", "", "on_cluster:verify", "configure verify", "-f"),
    ("report", "[FILE]", "on_cluster:report", "report FILE", "--force --overwrite (--from --to)"),
    ("standby", "[NODE…]", "nodes:standby", "node standby NODE", "-f --wait --all"),
    ("unstandby", "[NODE…]", "nodes:unstandby", "node online NODE", "-f --wait --all"),
    ("node delete|remove", "NODE", "on_cluster:node_remove", "cluster remove NODE"),
    ("node add", "NODE", "", "cluster add NODE=ADDRESS, then on the new node: cluster join TOKEN"),
    ("node add-remote", f"NAME [ADDRESS] [{_VALUES}] [op ACTION {_VALUES}] [meta {_VALUES}]",
     "resources.remote_nodes:add_remote",
     "cluster add --remote NAME=ADDRESS; on Pacemaker: configure primitive ID ocf:pacemaker:remote",
     "-f --force --wait --skip-offline --no-default-ops"),
    ("node add-guest", f"NAME RESOURCE [{_VALUES}]", "resources.remote_nodes:add_guest",
     "resource meta ID set remote-node NAME", "-f --force --wait --skip-offline"),
    ("node delete-remote|remove-remote", "NAME", "resources.remote_nodes:remove_remote",
     "cluster remove NAME; on Pacemaker: configure delete ID --cascade", "-f --wait"),
    ("node delete-guest|remove-guest", "NAME", "resources.remote_nodes:remove_guest",
     "resource meta ID delete remote-node", "-f --wait"),
    ("node clear", "NODE", "on_cluster:node_clear", "node delete NODE"),
    ("setup", "NAME NODE…", "", "cluster init NODE=ADDRESS NODE=ADDRESS --name NAME, then on the others: cluster join "
     "TOKEN"),
    ("auth", "", "", "cluster token, and on the new node: cluster join TOKEN"),
    ("destroy", "", "", "cluster stop, then delete the directory [node] state of hashelld.toml"),
    ("config show", "", "reading.membership:cluster_config", "cluster links", "--output-format"),
    ("config", "", "reading.membership:cluster_config", "cluster links", "--output-format"),
    ("config update|uuid", "", "", "change hashelld.toml on all nodes: see hashelld.toml(5)"),
    ("sync|corosync|reload|link|uidgid|authkey", "", "", "cluster status and cluster links show the members; "
     "hashelld.toml has them"),
    ("kill", "", "", "cluster stop"),
    ("", "", "reading.status:cluster", "cluster status", "-f"),
)  # fmt: skip
_OTHERS: Final = (
    ("property set", f"{_VALUES}", "properties:set_", "configure property NAME=VALUE", "-f --force --wait"),
    ("property unset", "NAME…", "properties:unset", "configure property -NAME", "-f --force --wait"),
    ("property config|show|list", "[NAME…]", "reading.configs:properties", "configure property",
     "-f --all --defaults --output-format"),
    ("property defaults", "[NAME…]", "properties:default_values", "configure property", "-f"),
    ("property", "", "reading.configs:properties", "configure property",
     "-f --all --defaults --output-format"),
    ("tag create", "ID RESOURCE…", "tags:create", "configure tag ID RESOURCE …", "-f --wait"),
    ("tag delete|remove", "TAG…", "tags:remove", "configure delete ID", "-f --wait"),
    ("tag update", "TAG [add RESOURCE…] [remove RESOURCE…]", "tags:update", "configure edit ID",
     "-f --wait --before --after"),
    ("tag config|list", "[TAG…]", "reading.configs:tags", "configure show type:tag", "-f --output-format"),
    ("tag", "", "reading.configs:tags", "configure show type:tag", "-f --output-format"),
    ("alert create", f"path=PATH [id=ID] [options {_VALUES}] [meta {_VALUES}]", "alerts:create",
     "configure alert ID PATH attributes NAME=VALUE", "-f --wait"),
    ("alert update", f"ALERT [path=PATH] [options {_VALUES}] [meta {_VALUES}]", "alerts:update", "configure edit ID",
     "-f --wait"),
    ("alert delete|remove", "ALERT…", "alerts:remove", "configure delete ID", "-f --wait"),
    ("alert recipient add", f"ALERT value=VALUE [id=ID] [options {_VALUES}]", "alerts:recipient_add",
     "configure alert ID PATH to VALUE", "-f --force --wait"),
    ("alert recipient update", f"RECIPIENT [value=VALUE] [options {_VALUES}]", "alerts:recipient_update",
     "configure edit ID", "-f --force --wait"),
    ("alert recipient delete|remove", "RECIPIENT…", "alerts:recipient_remove", "configure edit ID", "-f --wait"),
    ("alert config|show", "", "reading.configs:alerts", "configure show type:alert", "-f --output-format"),
    ("alert", "", "reading.configs:alerts", "configure show type:alert", "-f --output-format"),
    ("acl enable", "", "rights:enable", "configure property enable-acl=true", "-f --wait"),
    ("acl disable", "", "rights:disable", "configure property enable-acl=false", "-f --wait"),
    ("acl role create", "ID [description=TEXT] [read|write|deny xpath|id TARGET]…", "rights:role_create",
     "configure role ID read XPATH write ref:ID", "-f --wait"),
    ("acl role delete|remove", "ROLE", "rights:role_delete", "configure delete ID --cascade", "-f --wait --autodelete"),
    ("acl role assign", "ROLE [to] [user|group] NAME", "rights:assign", "configure acl_target NAME ROLE …",
     "-f --wait"),
    ("acl role unassign", "ROLE [from] [user|group] NAME", "rights:unassign", "configure acl_target NAME ROLE …",
     "-f --wait --autodelete"),
    ("acl user create", "NAME [ROLE…]", "rights:user_create", "configure acl_target NAME ROLE …", "-f --wait"),
    ("acl user delete|remove", "NAME", "rights:user_delete", "configure delete NAME", "-f --wait"),
    ("acl group create", "NAME [ROLE…]", "rights:group_create", "configure acl_group NAME ROLE …", "-f --wait"),
    ("acl group delete|remove", "NAME", "rights:group_delete", "configure delete NAME", "-f --wait"),
    ("acl permission add", "ROLE (read|write|deny xpath|id TARGET)…", "rights:permission_add", "configure edit ROLE",
     "-f --wait"),
    ("acl permission delete|remove", "PERMISSION", "rights:permission_delete", "configure edit ROLE", "-f --wait"),
    ("acl config|show", "", "rights:shown", "configure show type:role type:acl_target", "-f"),
    ("acl", "", "rights:shown", "configure show type:role type:acl_target", "-f"),
    ("status resources", "[RESOURCE…] [node=NODE]", "reading.status:resources", "resource status",
     "-f --hide-inactive"),
    ("status cluster", "", "reading.status:cluster", "cluster status", "-f"),
    ("status nodes", "[config|corosync|both]", "reading.status:nodes", "node show", "-f"),
    ("status quorum", "", "reading.membership:quorum_status", "cluster quorum"),
    ("status corosync", "", "reading.membership:corosync_status", "cluster quorum"),
    ("status query resource", "RESOURCE QUESTION …", "reading.queries:query", "resource status ID --json",
     "-f --quiet"),
    ("status wait", "[TIME]", "reading.status:wait", "cluster wait_for_startup"),
    ("status xml", "", "reading.status:xml", "status --json", "-f"),
    ("status pcsd|booth|qdevice", "", "", "status"),
    ("status status", "", "reading.status:status", "status", "-f --full --hide-inactive"),
    ("status", "", "reading.status:status", "status", "-f --full --hide-inactive"),
    ("config show", "", "reading.configs:everything", "configure show", "-f --all (--show-secrets)"),
    ("config checkpoint", "", "", "history log; configure rollback VERSION"),
    ("config backup|restore", "", "", "cluster backup FILE; cluster restore FILE"),
    ("config", "", "reading.configs:everything", "configure show", "-f --all (--show-secrets)"),
    ("quorum status", "", "reading.membership:quorum_status", "cluster quorum"),
    ("quorum config", "", "reading.membership:quorum_config", "cluster quorum"),
    ("quorum expected-votes", "VOTES", "", "cluster quorum votes NODE VOTES"),
    ("quorum unblock", "", "on_cluster:unblock", "cluster quorum force-start", "--force --yes"),
    ("quorum device delete|remove", "", "on_cluster:device_remove", "cluster quorum set arbiter off"),
    ("quorum device status", "", "on_cluster:device_status", "cluster quorum"),
    ("quorum device heuristics", "", "", "ping nodes, [quorum.ping] in hashelld.toml: see hashell-quorum(7)"),
    ("quorum device", "", "", "cluster add --arbiter NAME=ADDRESS, which gives that host the cluster's key"),
    ("quorum update", _VALUES, "on_cluster:quorum_update", "cluster quorum set OPTION VALUE"),
    ("quorum", "", "reading.membership:quorum_config", "cluster quorum"),
    ("host", "", "", "cluster token, and on the new node: cluster join TOKEN"),
    ("pcsd|client", "", "", "nothing, there is no second daemon"),
    ("qdevice", "", "", "on a node: cluster add --arbiter NAME=ADDRESS, which sets up that host, too"),
    ("booth", "", "", "script run booth-site, cluster ticket, and booth's own commands: see hashell-sites(7)"),
    ("dr", "", "", "hashell --host NODE status, for each site: see hashell-sites(7)"),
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
        if row.path.startswith(("resource defaults", "resource op defaults")):
            paths += [("stonith", *path[1:]) for path in paths]  # In pcs 0.12, these are the same commands.
        found.update(dict.fromkeys(paths, row))
    return found


def find(words: tuple[str, ...]) -> tuple[Row, tuple[str, ...]] | None:
    """The command that a line begins with, and the words behind it."""
    known = _by_path()
    for used in range(min(len(words), _LONGEST_COMMAND_WORDS), 0, -1):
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
