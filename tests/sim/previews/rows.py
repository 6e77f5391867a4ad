"""The lines of the walk. For a new command or option, add its line to `ROWS`; `scenes.py` has the resources."""

from __future__ import annotations

from typing import NamedTuple


class Row(NamedTuple):
    """`before` runs in the same session, each line on a settled cluster. A row that names n3 skips the pair."""

    line: str
    before: tuple[str, ...] = ()
    acts: bool = True
    """The agents get work in the scene "three". That keeps a row from passing because it tries nothing."""


def acts(line: str, *before: str) -> Row:
    return Row(line, before)


def rests(line: str, *before: str) -> Row:
    """A line after which the agents do nothing."""
    return Row(line, before, acts=False)


def _failed(resource: str) -> tuple[str, ...]:
    return (f"resource meta {resource} set migration-threshold 1", f"resource failcount {resource} set n2 1")


_PINNED = "configure location pin shop 5000: n2"
_SPARE = "stonith create spare fence_sim pcmk_host_list=n2 --force"
_RACK = "configure location rack shop rule -inf: rack eq 1"
_TICKET = ("cluster ticket grant site", "constraint ticket add site shop loss-policy=stop")
_FULL = ("configure property placement-strategy=utilization", "node utilization n1 set cpu 4")
_SAVED = ("configure save {folder}/saved.crm", "resource ban shop n2", "resource stop lone")
_DRAFT = ("configure", "set web.port 81", "location away lone -inf: n2")
_SHADOW = ("cib new trial", "resource ban shop n2", "resource start idle")
_OFF = "unplug n2"
_NO_PAIR = "node show n3"

RESOURCES = (
    acts("resource start idle"),
    acts("resource start shop", "resource stop shop"),
    acts("resource start disk lone", "resource stop disk lone"),
    acts("resource start dbs", "resource stop dbs"),
    acts("resource stop web"),
    acts("resource stop store"),
    acts("resource stop front"),
    acts("resource stop caches dbs"),
    acts("resource restart lone"),
    acts("resource restart web"),
    acts("resource restart disk"),
    acts("resource restart shop lone vm"),
    acts("resource restart store"),
    acts("resource restart caches"),
    acts("resource restart caches n2"),
    acts("resource restart dbs"),
    acts("resource restart dbs n1"),
    acts("resource restart dbs n2"),
    acts("resource demote dbs"),
    acts("resource promote dbs", "resource demote dbs"),
    acts("resource move shop n1"),
    acts("resource move web n3"),
    acts("resource move proxy n1"),
    acts("resource move vm n1"),
    acts("resource move dbs n1"),
    acts("resource move dbs n3"),
    acts("resource move vip n1"),
    acts("resource move dbs"),
    acts("resource move shop"),
    acts("resource move shop n1 force"),
    acts("resource move shop n1 for 2h"),
    acts("resource move lone n1 --keep"),
    acts("resource move shop n1", _PINNED),
    acts("resource move shop n3", "resource move shop n1 --keep"),
    acts("resource move lone n1", "configure rsc_defaults resource-stickiness=0", "configure location l lone 5: n2"),
    acts("resource ban shop"),
    acts("resource ban dbs n2"),
    acts("resource ban caches n2 for 1h"),
    acts("resource clear shop", _PINNED, "resource ban shop"),
    acts("resource clear dbs", "resource ban dbs n2"),
    acts("resource failcount web set n2 1", _failed("web")[0]),
    acts("resource failcount web delete", _PINNED, *_failed("web")),
    acts("resource cleanup", _PINNED, *_failed("web")),
    acts("resource cleanup dbs n2", *_failed("db")),
    rests("resource cleanup shop"),
    rests("resource refresh"),
    rests("resource refresh n2"),
    rests("resource refresh dbs"),
    rests("resource refresh disk n2"),
    acts("resource refresh web", _PINNED, *_failed("web")),
    rests("resource unmanage shop"),
    acts("resource manage shop", "resource unmanage shop", "node standby n2"),
    rests("resource maintenance dbs on"),
    acts("resource maintenance shop off", "resource maintenance shop on", "resource param web set port 81"),
    acts("resource meta vm set resource-stickiness 0"),
    acts("resource meta caches set clone-max 1"),
    acts("resource param web set port 81"),
    acts("resource param db set size 1 --force"),
    acts("resource secret web stash port"),
    rests("resource secret web set port 81", "resource secret web stash port"),
    acts("resource secret web unstash port", "resource secret web stash port"),
    acts("resource utilization web set cpu 1", *_FULL),
    rests("resource trace web"),
    rests("resource trace web monitor"),
    rests("resource untrace web", "resource trace web"),
    acts("resource failback shop auto"),
    acts("resource failback shop"),
    rests("resource release dbs n2", "resource meta dbs set hold-lost-primary true", "node fence n2"),
    acts("failback"),
    acts("failback shop"),
    acts("failback --node n1"),
    acts("failback", "node standby n2", "node online n2"),
    acts("undo", "resource stop shop"),
    acts("undo", "resource move shop n1"),
    acts("undo", "resource move dbs n1"),
    acts("undo", "node standby n2"),
    acts("undo", "resource stop dbs"),
    acts("undo", "failback"),
    rests("maintenance on"),
    rests("maintenance on shop"),
    rests("maintenance off", "maintenance on"),
    acts("maintenance off", "maintenance on", "node standby n2"),
    rests("maintenance action web monitor"),
)

NODES = (
    acts("node standby n1"),
    acts("node standby n2"),
    acts("node standby n2 n3"),
    acts("node standby n2 n1 for reboot"),
    acts("node standby n2 for 1h"),
    acts("node standby --all"),
    acts("node online n2", "node standby n2"),
    acts("node online --all", "node standby --all"),
    acts("node online --all", "node standby --all for reboot"),
    acts("node standby --all for reboot", "node standby n1 for 1h"),
    acts("node online --all", "node standby n2 for reboot", "node standby --all"),
    acts("node online n2 --failback", "node standby n2"),
    acts("node online n1 --failback", "node standby n1"),
    rests("node maintenance n2"),
    rests("node maintenance --all"),
    acts("node ready n2", "node maintenance n2", "resource ban shop n2"),
    acts("node ready --all", "node maintenance --all for reboot", "resource ban shop n2"),
    acts("node attribute n2 set rack 1", _RACK),
    acts("node status-attr n2 set rack 1", _RACK),
    acts("node status-attr n1 set master-db 100000"),
    acts(
        "node utilization n2 set cpu 0", *_FULL, "node utilization n2 set cpu 4", "resource utilization web set cpu 1"
    ),
    acts("node fence n2"),
    acts("node fence n3 --off"),
    acts("node clearstate n2", "stonith disable fencing --force", _OFF),
    acts("node power n1 off fencing"),
    rests("node power n2 status fencing"),
    rests("node delete n3 --cascade", "cluster stop n3"),
    acts("stonith fence n2"),
    acts("stonith confirm n2", "stonith disable fencing --force", _OFF),
    rests(_SPARE),
    rests("stonith update fencing pcmk_delay_max=1s --force"),
    rests("stonith disable spare", _SPARE),
    rests("stonith enable spare", _SPARE, "stonith disable spare"),
    acts("stonith enable fencing", _NO_PAIR, "stonith disable fencing --force", _OFF),
    rests("stonith delete spare", _SPARE),
    rests("stonith level add 1 n2 fencing"),
    rests("stonith cleanup"),
)

CLUSTER = (
    acts("cluster stop n1"),
    acts("cluster stop n2"),
    acts("cluster stop n2 n3"),
    acts("cluster stop n3 n1"),
    acts("cluster stop --all"),
    rests("cluster stop --all", "maintenance on"),
    acts("cluster start n2", "cluster stop n2"),
    acts("cluster start n2 n3", "cluster stop n2", "cluster stop n3"),
    acts("cluster start --all", "cluster stop n2"),
    acts("cluster restart n2"),
    rests("cluster restart n2 n3"),
    rests("cluster restart --all"),
    rests("cluster restart --all", "maintenance on"),
    rests("cluster enable --all"),
    rests("cluster disable --all"),
    rests("cluster run true"),
    rests("cluster copy {folder}/new.crm"),
    rests("cluster remove n3 --cascade", "cluster stop n3"),
    acts("cluster rolling true"),
    acts("cluster rolling true n2"),
    acts("cluster rolling true --failback"),
    rests("cluster crash-test kill"),
    acts("cluster crash-test split", "configure property stonith-enabled=false", _NO_PAIR),
    acts("cluster crash-test fence n2"),
    acts("cluster crash-test resource web", "resource move shop n1"),
    acts("cluster ticket revoke site", *_TICKET),
    acts("cluster ticket standby site", *_TICKET),
    acts("cluster ticket grant site", _TICKET[1]),
    rests("cluster quorum votes n3 2"),
    acts("cluster quorum force-start", "cluster stop n2", "cluster stop n3"),
)

CONFIGURATION = (
    acts("constraint location shop avoids n2"),
    acts("constraint colocation add lone with shop -INFINITY"),
    acts("constraint order idle then store"),
    acts("constraint ticket add site dbs loss-policy=demote"),
    acts("constraint delete l", "configure location l caches -inf: n1"),
    acts("configure primitive new ocf:test:Dummy"),
    acts("configure primitive new ocf:test:Dummy --group shop"),
    acts("configure group both idle lone"),
    acts("configure group both vm lone", "resource move vm n1"),
    acts("configure clone lones lone"),
    acts("configure promotable lones lone --force"),
    acts("configure ms lones lone --force"),
    acts("configure location l dbs role=Promoted inf: n1"),
    acts("configure colocation c -inf: shop dbs:Promoted"),
    acts("configure order o Mandatory: idle dbs"),
    acts("configure rsc_ticket t site: shop"),
    acts("configure node n2 attributes standby=on"),
    acts("configure property stop-all-resources=true"),
    acts("configure property symmetric-cluster=false"),
    acts("configure rsc_defaults resource-stickiness=0"),
    rests("configure op_defaults timeout=60s --force"),
    rests("configure monitor lone 10s"),
    rests("configure default-timeouts web"),
    rests("configure rsc_template t ocf:test:Dummy"),
    rests("configure tag t: shop vm"),
    rests("configure alert a /bin/true"),
    rests("configure fencing_topology n2: fencing"),
    rests("configure role r read xpath:/cib"),
    rests("configure acl_target anna r", "configure role r read xpath:/cib"),
    rests("configure acl_group staff r", "configure role r read xpath:/cib"),
    acts("""configure xml '<rsc_location id="l" rsc="shop" node="n2" score="-INFINITY"/>'"""),
    acts("configure update primitive web ocf:test:Web params port=81"),
    acts("configure set web.port 81"),
    acts("configure unset idle.meta.target-role"),
    acts("configure filter 81"),
    acts("configure modgroup shop add lone", "resource move lone n1"),
    acts("configure modgroup shop add idle before web"),
    rests("configure modgroup shop remove disk"),
    rests("configure ungroup shop --cascade"),
    acts("configure rename web www"),
    rests("configure rename shop market"),
    rests("configure rename dbs databases"),
    acts("configure delete vm --cascade"),
    acts("configure delete disk --cascade"),
    rests("configure delete shop --cascade"),
    acts("configure delete caches --cascade"),
    acts("configure delete db --cascade"),
    rests("configure delete proxy-with-shop"),
    rests("configure delete vm --keep-running"),
    rests("configure delete shop --keep-running --cascade"),
    rests("configure delete dbs vip --keep-running"),
    acts("configure erase", "configure property stonith-enabled=false"),
    rests("configure upgrade"),
    rests("configure rsctest spare", _SPARE),
    acts("configure rollback -2", "resource stop shop"),
    acts("configure revert -1", "node standby n2"),
    acts("configure load replace {folder}/saved.crm", *_SAVED),
    acts("configure load update {folder}/new.crm"),
    acts("configure apply {folder}/new.crm"),
    acts("apply {folder}/new.crm"),
    acts(
        "apply {folder}/saved.crm --prune --force",
        _SAVED[0],
        "configure location l lone -inf: n2",
        "configure set web.port 81",
    ),
    acts("script run new"),
    acts("configure commit", *_DRAFT),
    acts("configure commit", *_DRAFT, "configure undo"),
    acts("configure commit", *_DRAFT, "configure undo", "configure redo", "configure merge"),
    rests("configure commit", *_DRAFT, "configure refresh"),
    acts("cib commit", *_SHADOW),
)

PCS = (
    acts("pcs resource create new ocf:test:Dummy --group shop --before web"),
    acts("pcs resource create new ocf:test:Dummy clone"),
    acts("pcs resource delete vm"),
    acts("pcs resource delete store"),
    acts("pcs resource delete disk"),
    acts("pcs resource delete shop", "configure delete front"),
    acts("pcs resource delete dbs"),
    acts("pcs resource delete caches --force"),
    acts("pcs resource disable front"),
    acts("pcs resource disable proxy --safe"),
    acts("pcs resource enable idle"),
    acts("pcs resource restart shop"),
    acts("pcs resource move shop"),
    acts("pcs resource move shop n1"),
    acts("pcs resource move dbs n1 --promoted"),
    acts("pcs resource move-with-constraint shop n1"),
    acts("pcs resource ban dbs n2 --promoted"),
    acts("pcs resource relocate run"),
    acts("pcs resource unclone caches"),
    rests("pcs resource ungroup shop"),
    acts("pcs resource cleanup operation=monitor", _PINNED, *_failed("db"), *_failed("web")),
    acts("pcs node standby --all"),
    acts("pcs stonith fence n2"),
    acts("pcs cluster stop --all"),
    rests("pcs quorum update wait_for_all=1 last_man_standing=1", _NO_PAIR),
)

_PREFERENCES = (
    "editor vi",
    "pager more",
    "output color",
    "wait off",
    "sort-elements off",
    "user admin",
    "set theme default",
)
ASIDE = (
    rests("acknowledge"),
    rests("simulate --node-fail n2 --graph {folder}/plan.dot"),
    rests("configure graph {folder}/graph.dot"),
    rests("configure save {folder}/saved.crm"),
    rests("cluster qdisk create {folder}/qdisk --nodes 2"),
    rests("cib new trial"),
    rests("cib use", *_SHADOW),
    rests("cib reset", *_SHADOW),
    rests("cib delete trial", *_SHADOW, "cib use"),
    rests("cib export {folder}/cib.xml"),
    rests("cib import {folder}/new.crm trial"),
    rests("tools install {folder}/bin"),
    rests("tools remove {folder}/bin", "tools install {folder}/bin"),
    *(rests(f"options {words}") for words in (*_PREFERENCES, "save", "reset")),
)
"""They do not concern what the cluster runs."""

ROWS = (*RESOURCES, *NODES, *CLUSTER, *CONFIGURATION, *PCS, *ASIDE)

ON_SERVERS = {
    "cluster init": "init",
    "cluster add --ssh": "add-ssh",
    "cluster add --remote": "remote",
    "cluster replace": "replace",
    "cluster reconfigure": "reconfigure",
    "cluster reconfigure --new-key": "key",
    "cluster reconfigure --address": "address",
    "cluster quorum set arbiter": "arbiter",
    "cluster sbd setup": "sbd",
    "cluster backup": "backup-restore",
    "cluster restore": "backup-restore",
}
"""Lines that need servers, with their names in `tests/procedures/`. Its `test_previews.py` walks them."""

WITHOUT_ROW = {
    **dict.fromkeys(
        ("configure undo", "configure redo", "configure refresh", "configure merge", "configure resume"),
        "It changes only the draft. Its preview is that of `configure commit`.",
    ),
    "configure edit": "It needs an editor, and commits the text as `configure filter` does.",
    "configure bundle": "hashelld runs no bundles.",
    "cluster join": "It writes the files of a machine whose daemon does not run.",
    "cluster import": "It acts on another cluster manager: see tests/pacemaker/ and tests/e2e/imports/.",
    "cluster export": "It acts on another cluster manager: see tests/pacemaker/.",
    "resource rebuild": "It needs PostgreSQL: see tests/databases/postgresql/test_rebuild.py.",
    "report": "It only reads the cluster, and needs the logs of real daemons.",
    "demo": "It acts on a cluster of its own.",
    "web": "It only runs other commands.",
}
