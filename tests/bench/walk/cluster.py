"""The cluster of the walk: resources of mixed kinds, constraints, fencing devices and some history."""

from __future__ import annotations

import shlex
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import msgspec

from tests.bench.commands import MONITOR_S, TIMERS, ms_when_quiet
from tests.bench.running import workplace
from tests.bench.scale import ASK_S
from tests.bench.sized import OnLoopback, Size, on_loopback
from tests.labs.loopback import Ran, environment, run_to_end
from tests.labs.waiting import wait_until


LIMIT_S = 1200.0
"""On a busy machine, it takes many minutes to probe and start a thousand resources."""
MONITOR = f"op monitor interval={MONITOR_S}s"
DUMMY = f"ocf:hashell:Dummy {MONITOR}"
SHARED = f"""
property stonith-enabled=true load-threshold=10000%
rsc_defaults resource-stickiness=10
rsc_template plain {DUMMY}
primitive proxy {DUMMY}
clone proxies proxy meta interleave=true
primitive sql ocf:hashell:Stateful {MONITOR} op monitor interval={MONITOR_S + 1}s role=Promoted
promotable sql-ha sql
primitive agent {DUMMY}
clone agents agent
tag shop: site0 job0
role operator read cib
"""
SERVICE = f"""
primitive fs{{n}} {DUMMY}
primitive ip{{n}} {DUMMY}
primitive web{{n}} {DUMMY} meta migration-threshold=3
group site{{n}} fs{{n}} ip{{n}} web{{n}}
location site{{n}}-home site{{n}} 100: {{home}}
primitive queue{{n}} {DUMMY}
primitive worker{{n}} {DUMMY}
group batch{{n}} queue{{n}} worker{{n}}
colocation batch{{n}}-apart -50: batch{{n}} site{{n}}
primitive mail{{n}} {DUMMY}
colocation mail{{n}}-with-site inf: mail{{n}} site{{n}}
order site{{n}}-first Mandatory: site{{n}} mail{{n}}
primitive job{{n}} @plain
location job{{n}}-away job{{n}} rule -inf: #uname eq {{home}}
primitive spare{{n}} {DUMMY} meta target-role=Stopped
primitive report{{n}} {DUMMY}
order proxies-before-report{{n}} Optional: proxies report{{n}}
"""
"""Nine primitives. The tenth is one of `TENTH`, in turns."""
TENTH = (
    f"""
primitive db{{n}} ocf:hashell:Stateful {MONITOR} op monitor interval={MONITOR_S + 1}s role=Promoted
promotable db{{n}}-ha db{{n}}
colocation report{{n}}-with-db inf: report{{n}} db{{n}}-ha:Promoted
order db{{n}}-first Mandatory: db{{n}}-ha:promote report{{n}}:start
""",
    f"primitive cache{{n}} {DUMMY}\nclone caches{{n}} cache{{n}}\n",
    f"primitive tool{{n}} {DUMMY}\n",
    f"primitive tool{{n}} {DUMMY}\norder tools{{n}} Mandatory: job{{n}} tool{{n}} report{{n}}\n",
    f"primitive tool{{n}} {DUMMY} params state=tool{{n}}.state meta target-role=Stopped\n",
)
PER_SERVICE = 10
HISTORY = (
    "resource stop job0",
    "resource start job0",
    "resource param job0 set state {folder}/job0.state",
    "resource ban batch0 node1",
    "node attribute node1 set rack 7",
    "resource failcount web0 set node1 1",
    "resource meta mail0 set priority 1",
    "cib new trial",
    "--shadow trial configure primitive tried ocf:hashell:Dummy",
    "configure save all.crm",
    "cib export all.xml",
)
NO_SSH = "#!/bin/sh\necho 'ssh: the benchmark logs in nowhere' >&2\nexit 255\n"


class Walked(msgspec.Struct, frozen=True):
    """A cluster, and the user who works on it. All their files are in `folder`."""

    daemons: OnLoopback
    folder: Path
    variables: dict[str, str]

    def python(self, *words: str, text: str = "") -> Ran:
        """Run Python as that user."""
        return run_to_end([sys.executable, *words], text=text, limit_s=LIMIT_S, env=self.variables, cwd=self.folder)

    def shell(self, line: str) -> Ran:
        """Run a command. Several lines are a script."""
        if "\n" in line:
            return self.python("-m", "hashell", "--yes", "-f", "-", text=line)
        return self.python("-m", "hashell", "--yes", *shlex.split(line))

    def settle(self) -> str:
        """Wait until the daemons have nothing to do, and return the DC."""
        dc = wait_until(self.daemons.idle_dc, LIMIT_S, "the DC is idle", ASK_S)
        ms_when_quiet(self.daemons)
        return dc


def configuration(size: Size, folder: Path) -> str:
    """About as many primitives as the size asks for."""
    parts = [SHARED]
    for node in size.names:
        parameters = f"pcmk_host_list={node} status_file={folder}/{node}.power"
        parts += [f"primitive fence-{node} stonith:fence_dummy params {parameters} {MONITOR}\n"]
    for number in range(max(1, size.resources // PER_SERVICE)):
        service = SERVICE + TENTH[number % len(TENTH)]
        parts += [service.format(n=number, home=size.names[number % size.nodes])]
    return "".join(f"{line}\n" for line in "".join(parts).splitlines() if line)


@contextmanager
def walked(size: Size, root: Path, first_address: int = 1) -> Iterator[Walked]:
    """Daemons of a source tree that run the configuration. The user works on a node that is not the DC."""
    with (
        workplace() as folder,
        on_loopback(
            folder, size, LIMIT_S, root=root, timers=TIMERS, is_realtime=False, first_address=first_address
        ) as daemons,
    ):
        dc = wait_until(daemons.idle_dc, LIMIT_S, "all nodes are online", ASK_S)
        socket = daemons.socket_of(next(node for node in size.names if node != dc))
        cluster = Walked(daemons, folder, _variables(root, folder, socket))
        statements = configuration(size, folder)
        (folder / "first.crm").write_text(statements)
        (folder / "script").write_text(f"configure\n{statements}commit\n")
        (folder / "more.crm").write_text(f"primitive more {DUMMY}\n")
        cluster.shell("--force configure load update first.crm").ok()
        for line in HISTORY:
            cluster.settle()
            cluster.shell(line.format(folder=folder)).ok()
        cluster.settle()
        yield cluster


def _variables(root: Path, folder: Path, socket: Path) -> dict[str, str]:
    ssh = folder / "bin" / "ssh"
    ssh.parent.mkdir()
    ssh.write_text(NO_SSH)
    ssh.chmod(0o755)
    homes = {f"XDG_{kind}_HOME": str(folder / kind.lower()) for kind in ("CACHE", "CONFIG", "DATA", "STATE")}
    variables = environment(root, HOME=str(folder), HASHELL_SOCKET=str(socket), EDITOR="true", **homes)
    return {**variables, "PATH": f"{ssh.parent}:{variables['PATH']}"}
