"""Run the demo: start the cluster, run the script or the prompt, then stop and delete everything."""

from __future__ import annotations

import os
import shlex
import shutil
import signal
import subprocess  # noqa: TID251 - the prompt is a program of its own, with the terminal to itself
import sys
from pathlib import Path
from typing import Final

import msgspec

from hashell.demo.cluster import SETTLE_S, Watcher, configuration
from hashell.demo.examples import ADDRESSES, EXAMPLES
from hashell.demo.imported import run_example
from hashell.demo.nodes import ADDRESS, NAMES, DemoCluster, program, tails
from hashell.demo.page import page_of
from hashell.demo.polling import Poller
from hashell.demo.script import run_failover
from hashell.demo.supervisor import Supervisor
from hashell.errors import HashellError, Refused, TimedOut
from hashell.interrupts import handled, keeping_exit_code
from hashell.outcomes import Message, Outcome
from hashell.views.progress import Progress


STICKINESS: Final = 200
"""More than web prefers node1, so that it stays away until failback."""
TAKEOVER_DELAY: Final = "1s"
"""At the prompt a node can be cut off. It then needs a moment to stop its resources, before the others start them."""


def run_demo(script: str | None, old: str | None, progress: Progress) -> Outcome:
    """Run the demo: the example of an `old` cluster, a script, or else the prompt."""
    names = NAMES if old is None else tuple(ADDRESSES)
    with keeping_exit_code(), DemoCluster(names) as cluster:
        try:
            if old is not None:
                return Message(text="", data=msgspec.to_builtins(run_example(cluster, EXAMPLES[old], progress)))
            if script is not None:
                return Message(text="", data=msgspec.to_builtins(run_failover(cluster, progress)))
            progress.text("Starting three daemons on this machine, without root.")
            cluster.start(TAKEOVER_DELAY)
            with Supervisor(cluster), page_of(cluster.nodes[0]) as link:
                code = _run_prompt(cluster, progress, link)
        except HashellError as failure:
            # The logs are deleted at the end, so their last lines are part of the error.
            raise type(failure)(f"{failure}\n{tails(cluster)}") from failure
    if code:
        raise Refused(f"The prompt ended with exit code {code}.")
    return Message(text="")


def _run_prompt(cluster: DemoCluster, progress: Progress, link: str) -> int:
    """Configure the cluster, and run the prompt. Returns its exit code."""
    with Watcher(cluster, cluster.nodes[0], progress) as watcher:
        status = watcher.wait_founded()
        progress.event(f"{', '.join(NAMES)} form a cluster: {status.quorum.reason}, DC is {status.dc}")
        watcher.configure(configuration(cluster.web_port, STICKINESS))
        watcher.wait_idle()
    with Poller(ADDRESS, cluster.web_port) as poller, progress.waiting("waiting for the web server"):
        seen = poller.wait_for(frozenset(NAMES), SETTLE_S)
    if seen is None:
        raise TimedOut(f"The web server did not answer at {cluster.url} within {SETTLE_S:g} s.")
    progress.event(f"web answers at {cluster.url} from {seen.node}")
    progress.text(_welcome(cluster, link))
    socket = cluster.nodes[0].socket  # In the environment, it also counts for a hashell that the user starts with "!".
    with handled((signal.SIGINT,), lambda _number: None):  # Ctrl-C is for the prompt, but reaches this program, too.
        ended = subprocess.run(  # noqa: S603 - this very program
            program("hashell", "--socket", socket), env={**os.environ, "HASHELL_SOCKET": socket}, check=False
        )
    if not os.isatty(0) and not ended.returncode:
        progress.text(
            "The demo ends with its input, which is not a terminal. To keep it:\n  sleep infinity | hashell demo"
        )
    progress.text("Stopping the demo's daemons and deleting their files.")
    return ended.returncode


def _welcome(cluster: DemoCluster, link: str) -> str:
    path = shutil.which("hashell", path=Path(sys.argv[0]).absolute().parent)
    shell = shlex.quote(path) if path and path != shutil.which("hashell") else "hashell"
    page = f"\nSee the cluster in a browser; this link works once:\n  {link}\n" if link else ""
    return (
        f"{page}\nThis is the prompt of node1. Try:\n"
        "  demo kill node1      pull its plug: web moves to another node\n"
        "  status               see what runs where\n"
        "  demo revive node1    bring the node back; web stays where it is\n"
        "  failback             move web home to node1\n"
        "  demo fencing on      add a toy power switch (STONITH), then: demo cut node1\n"
        "  help, quit           Tab completes; quit ends the demo and deletes its files\n"
        "The demo leaves this machine's services alone. Its timers are short: without\n"
        f"fencing, the others take over {TAKEOVER_DELAY} after a node is lost (takeover_delay).\n"
        f"In another terminal:\n  curl {cluster.url}\n  {shell} --socket {cluster.nodes[1].socket}\n"
        f"  source <({shell} completion bash)  # for Tab\n"
    )
