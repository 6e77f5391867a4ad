"""A cluster of real daemons with marks in everything that takes text.

Early releases stored control characters, which today's daemon refuses. So a copy without those checks stores the
configuration. Then today's daemon takes over node1 and is DC. node2 joins with the copy, so its attributes have them.
node3 never runs, and is fenced. No program leaves this machine: ssh and the like are scripts that print marks.
"""

from __future__ import annotations

import os
import shlex
import signal
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from hashell.client.port import Ended
from hashell.language.lower import read_cib
from hashell.language.quoting import quoted
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib, key_of
from hashelld.cib.verify.admission import inadmissible
from hashelld.core.attributes.own import flaw_of
from hashelld.model.ids import NodeId, Version
from hashelld.model.resource import Bundle
from hashelld.wire import client as wire
from hashelld.wire.access_tokens import MakeToken
from tests.e2e.leaks.marks import Marks
from tests.e2e.leaks.places import exhibits, planted
from tests.e2e.load.commit_log import Reader
from tests.e2e.released.releases import install
from tests.labs.loopback import ROOT, LoopbackCluster, run_program
from tests.labs.waiting import wait_until
from tests.shell.cluster.frames import in_frame
from tests.shell.compat.pcs.walk import CLUSTER


LIMIT_S: Final = 120.0
CALM: Final = {"keepalive": "1s", "warntime": "10s", "deadtime": "20s", "initdead": "20s", "restart_grace": "60s"}
IN_FILE: Final = "a secret's file"
"""No channel may show this one."""
_WORKERS: Final = """
node node1 attributes rack=1 db_password={node} master-db=10 utilization cpu=4
property stonith-enabled=true startup-fencing=false db_password={property}
primitive web ocf:test:Web description={description} params port=80 password={web} note={note} \
    meta db_password={meta} op monitor interval=10s timeout=60s
order after Optional: web apps
location web-prefers-node1 web 100: node1
primitive failing ocf:test:Web params port=81 password={failing}
primitive referring ocf:test:Web params port=82 password=secret:vault
location referring-on-node1 referring -inf: node2
primitive power stonith:fence_test params ip=192.0.2.1 password={power} community={community} hexadecimal_kg={kg} \
    pcmk_host_list="node1 node2 node3" op monitor interval=60s
location power-on-node1 power -inf: node2
alert mail /bin/true select fencing to root to admin
alert told {folder}/alert attributes smtp_password={alert} select attributes {{ }} select nodes select fencing \
    select resources to {{ {recipient} attributes smtp_password={of_recipient} }}
"""
"""Beside the cluster of the lines of pcs. Commands work on these, and their agents run.

`after` and `mail` replace objects without marks. Else each change of web would restart apps, and send many alerts.
"""
_AGENT: Final = """#!/bin/sh
state={folder}/running/$OCF_RESKEY_CRM_meta_on_node-$OCF_RESOURCE_INSTANCE
[ "$1" = meta-data ] && exec cat {folder}/meta-data
printf '%s\\n' "signs in as me with $OCF_RESKEY_password {output}"
printf '%s\\n' "ocf-log:ERROR: tried $OCF_RESKEY_password {errors}" >&2
fail() {{ printf '%s\\n' "ocf-exit-reason:{reason} refused $OCF_RESKEY_password" >&2; exit 1; }}
case $1:$OCF_RESOURCE_INSTANCE in
start:failing | start:referring | validate-all:failing) fail ;;
monitor:web) [ -e "$state" ] && [ -e {folder}/running/break ] && rm {folder}/running/break && fail ;;
esac
case $1 in
start | demote) echo 0 >"$state" ;;
promote) echo 8 >"$state" ;;
stop) rm -f "$state" ;;
monitor) [ -e "$state" ] || exit 7; read -r code <"$state"; exit "$code" ;;
esac
"""
_METADATA: Final = """<resource-agent name="Web"><version>1.1</version><shortdesc>{text}</shortdesc>
<longdesc>{text}</longdesc><parameters>
<parameter name="port"><shortdesc>{text}</shortdesc><content type="string" default="{text}"/></parameter>
<parameter name="password"><content type="string"/></parameter>
<parameter name="note"><content type="string"/></parameter>
</parameters><actions><action name="monitor" interval="10s" timeout="60s"/><action name="validate-all" timeout="60s"/>
<action name="promote" timeout="60s"/><action name="demote" timeout="60s"/></actions></resource-agent>
"""
_STAND_IN: Final = """case $1 in */fence_*) ;; *) SEEN_BY=node1 exec "$@" ;; esac
said=$(cat)
case $said in *action=metadata*) exit 1 ;; esac
echo '{output}' got $(printf '%s\\n' "$said" | sed 's/.*=//') >&2
case $said in *action=off* | *action=reboot*) ! rm {folder}/running/jam 2>/dev/null ;; esac
"""
_ALERT: Final = """#!/bin/sh
env | sed -n '/^CRM_[a-z]*_recipient=/d; /^CRM_/p' >>{folder}/running/alerts-$SEEN_BY
echo "{output} could not sign in at $CRM_alert_recipient" >&2
exit 1
"""
_ELSEWHERE: Final = ("scp", "ssh-copy-id", "ssh-keygen", "systemctl", "journalctl")


class Scene:
    """The cluster, its marks, and the files of its agents."""

    def __init__(self, folder: Path, lenient: Path) -> None:
        self.folder = folder
        self.marks = Marks()
        self.cluster = LoopbackCluster(folder, timers=CALM)
        self.daemon = self.cluster["node1"]
        self._restored: Version | None = None
        """The last version that was found to be `cib`."""
        self._lenient = lenient
        self._workers = self._configuration()
        self.planted = planted(self.marks, self._workers)
        self.cib = Cib(tuple(one for one in self.planted.cib.objects if not isinstance(one, Bundle)))
        """What the cluster has. hashelld runs no bundles, so those are only in files."""
        self.variables = {
            "HASHELL_SOCKET": str(self.daemon.socket),
            "OCF_ROOT": str(folder / "ocf"),
            "PATH": f"{folder}/elsewhere:{os.environ['PATH']}",
            "EDITOR": "true",
            "PAGER": "cat",
        }

    def _configuration(self) -> Cib:
        marks = self.marks
        names = ("node", "property", "web", "meta", "failing", "power", "community", "kg", "alert", "of_recipient")
        secrets = {name: marks.secret(f"the secret '{name}'") for name in names}
        texts = {name: quoted(marks.text(f"the {name} in use")) for name in ("description", "note", "recipient")}
        own = read_cib(_WORKERS.format(folder=self.folder, **secrets, **texts))[0]
        taken = {key_of(one) for one in (*own.objects, *exhibits().objects)}
        return Cib((*own.objects, *(one for one in read_cib(CLUSTER)[0].objects if key_of(one) not in taken)))

    def _write_files(self) -> None:
        folder, escape = self.folder, self.marks.escape
        said = {name: escape(f"an agent's {name}") for name in ("output", "errors", "reason")}
        agent = _AGENT.format(folder=folder, **said)
        files = {
            "ocf/resource.d/test/Web": agent,
            "ocf/resource.d/test/Dummy": agent,
            "meta-data": _METADATA.format(text=escape("an agent's metadata").replace("\x1b", "")),
            "stand-in": _STAND_IN.format(folder=folder, output=escape("a fence agent's output")),
            "alert": _ALERT.format(folder=folder, output=escape("an alert agent's output")),
            "secrets/vault": self.marks.secret(IN_FILE),
            "running/jam": "",
        }
        printed = Ended(code=0, out=f"{escape('the output of ssh')}\n")
        files |= {f"elsewhere/{name}": f"#!/bin/sh\nprintf %s '{printed.out}'\n" for name in _ELSEWHERE}
        files["elsewhere/ssh"] = f"#!/bin/sh\nprintf %s '{in_frame(printed).out}'\n"
        for name, text in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)
            (folder / name).chmod(0o600 if name.startswith("secrets") else 0o755)
        folder.chmod(0o755)
        (folder / "running").chmod(0o777)  # Alert agents are not run as root.
        agents = f'[agents]\nocf_root = "{folder}/ocf"\nsecrets = "{folder}/secrets"\n'
        for daemon in self.cluster.daemons.values():
            text = daemon.config.read_text().replace('name = "node1"\naddr', 'name = "node1"\nvotes = 3\naddr')
            daemon.config.write_text(text + agents)
        run_program("hashell", "tools", "install", str(folder / "bin"), more=self.variables).ok()

    def ask(self, request: wire.Request, node: str = "node1") -> wire.Answer:
        with Reader(self.cluster, node) as reader:
            return reader.ask(request, object)

    def status(self) -> wire.StatusIs:
        with Reader(self.cluster, "node1") as reader:
            return reader.ask(wire.GetStatus(), wire.StatusIs)

    def applied(self) -> wire.CibIs:
        with Reader(self.cluster, "node1") as reader:
            return reader.ask(wire.GetCib(), wire.CibIs)

    def await_rest(self, *online: str) -> None:
        wait_until(lambda: _is_at_rest(self.status(), *online), LIMIT_S, "the cluster is at rest", 0.08)

    def await_log(self, place: str, node: str = "node1") -> None:
        log = self.cluster[node].log
        wait_until(lambda: place in self.marks.shown_in(log.read_text()), LIMIT_S, f"{node} logs {place}", 0.05)

    def commit(self, cib: Cib, command: str = "") -> wire.Answer:
        applied = self.applied()
        edits = difference(applied.cib, cib)
        request = wire.MakeCommit(
            id=os.urandom(8).hex(), base=applied.version, edits=edits, command=command, force=True
        )
        return self.ask(request) if edits else wire.Done()

    def restore(self) -> None:
        """Take back what a command has changed. An object that has lost its marks comes back without."""
        if (status := self.status()).version == self._restored and _is_at_rest(status):
            return
        found = self.applied()
        applied = found.cib
        if applied == self.cib:
            self._restored = found.version
        elif isinstance(self.commit(self.cib), wire.Refused):
            plain = {
                key_of(one): one
                for one in exhibits().objects
                if applied.find(key_of(one)) != self.cib.find(key_of(one))
            }
            self.cib = Cib(tuple(plain.get(key_of(one), one) for one in self.cib.objects))
            answer = self.commit(self.cib)
            assert not isinstance(answer, wire.Refused | wire.Conflict), answer
        self.await_rest()

    def _store_leniently(self) -> None:
        daemon, marks = self.daemon, self.marks
        daemon.root = self._lenient
        daemon.start()
        self.await_rest("node1")
        self.ask(wire.FenceNode(NodeId("node2"), confirm=True))
        stopped = read_cib("property more: stop-all-resources=true")[0].objects
        lines = (
            f"crm_attribute -s {marks.escape('an old command')} -n db_password -v {marks.secret('an old -v')}",
            f"crm_resource -r web --set-parameter password --parameter-value {marks.secret('an old crm_resource')}",
            "configure xml " + shlex.quote(f'<nvpair name="password" value="{marks.secret("an old configure xml")}"/>'),
        )
        for at, line in enumerate(lines):
            step = read_cib(f"rsc_defaults step: priority={at}")[0].objects
            answer = self.commit(Cib((*self.cib.objects, *stopped, *step)), line)
            assert isinstance(answer, wire.Committed), answer
        self.first = self.applied().version
        daemon.end(signal.SIGTERM)
        daemon.log.unlink()
        with daemon.config.open("a") as config:
            config.write(f'stand_in = "{self.folder}/stand-in"\n[log]\nfile = "{daemon.folder}/sentences"\n')

    def _run_today(self) -> None:
        marks, old = self.marks, self.cluster["node2"]
        self.daemon.root, old.root = ROOT, self._lenient
        self.daemon.start()
        self.await_rest("node1")
        old.start()
        self.await_rest()
        assert isinstance(self.commit(self.cib), wire.Committed)
        self.cib = self.applied().cib
        for node in ("node1", "node2"):
            place = f"a transient attribute of {node}"
            values = {"db_password": marks.secret(place), "note": marks.text(place), marks.text(f"{place}: name"): "1"}
            for name, value in values.items():
                self.ask(wire.SetAttribute(node=NodeId(node), name=name, value=value), node)
        self.ask(MakeToken(purpose=marks.text("the purpose of a token")))
        self.await_log("an agent's reason", "node2")
        wait_until((self.folder / "running" / "node1-web").exists, LIMIT_S, "web runs")
        self.await_rest()
        (self.folder / "running" / "break").touch()
        wait_until(lambda: "web" in repr([view.status.failures for view in self.status().nodes]), LIMIT_S, "web fails")
        self.await_rest()
        self.ask(wire.FenceNode(NodeId("node3")))
        self.await_log("a fence agent's output")  # The device fails the first time.

        def is_fenced() -> bool:
            self.ask(wire.FenceNode(NodeId("node3")))
            return "event=fence.done" in self.daemon.log.read_text()

        wait_until(is_fenced, LIMIT_S, "node3 is fenced", 0.5)
        self.await_rest()

    def set_up(self) -> None:
        self._write_files()
        self._store_leniently()
        self._run_today()


def _is_at_rest(status: wire.StatusIs, *online: str) -> bool:
    there = {view.node for view in status.nodes if view.online and not view.pending}
    return status.dc == "node1" and status.phase == "idle" and there == set(online or ("node1", "node2"))


def _lenient_copy(root: Path) -> Path:
    """Make a source tree whose daemon takes any name and any text, in commits and in transient attributes."""
    install(ROOT, root)
    for check, nothing in ((inadmissible, []), (flaw_of, "")):
        with (root / f"{check.__module__.replace('.', '/')}.py").open("a") as module:
            module.write(f"\ndef {check.__name__}(*_):\n    return {nothing!r}\n")
    return root


@contextmanager
def scene() -> Iterator[Scene]:
    with TemporaryDirectory() as folder, TemporaryDirectory() as tree:
        made = Scene(Path(folder), _lenient_copy(Path(tree)))
        with made.cluster:
            made.set_up()
            yield made
