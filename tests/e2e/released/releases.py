"""Released versions from the repository's history, and clusters that run one together with today's version."""

from __future__ import annotations

import json
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TypeVar

import pytest

from hashell.demo.polling import node_of
from hashelld import __version__
from hashelld.cib.edit import Edit, Put
from hashelld.model.ids import Version
from hashelld.wire.client import Answer, CibIs, GetCib, GetHistory, GetStatus, HistoryIs, Request, StatusIs
from tests.e2e.load.commit_log import HISTORY_MAX, Reader
from tests.labs.loopback import ROOT, LoopbackCluster, Ran
from tests.labs.waiting import wait_until


VERSIONS = {
    "9cb7e7b1b07d3c700d69e72c280c121e238902df": "0.1.0",
    "bba836551a3c620ca8e68d88adff9f21607d1a2a": "0.1.0",
    "c46dc48082dd897a56ed80751664ec531b091d7a": "0.1.0",
    "cdab5754bf2ced4ad7a8c24a6facd54e06370446": "0.2.0",
    "85228f5c5e24a1e4080b3290b243dd3160ec54df": "0.3.0",
    "e511501a334b8f8cb7ecc40ed4ba910ffe0eda5f": "0.4.0",
    "c55188b09afd3f4a53393751e8901c79f0eefedb": "0.5.0",
    "1a7d2c2a1c5678fd79bfe1a1e926c99ebe03fbd1": "0.6.0",
}
RELEASES = tuple(VERSIONS)
"""The released commits, oldest first. What they have stored must still open: see `tests/stored/`."""
LAST_RELEASE = next(one for one in reversed(RELEASES) if VERSIONS[one] != __version__)
"""The only release that works together with today's version, which may itself be listed already."""
(TOO_OLD,) = (one for one in RELEASES if VERSIONS[one] == "0.4.0")
"""The newest release from which an upgrade is refused."""
DROPPED = {
    "hashelld.cib.view.ClusterView": ("lost",),
    "hashelld.cib.view.NodeView": ("keeps_holds", "lacks_pauses"),
    "hashelld.wire.client.StatusIs": (
        "can_acknowledge",
        "can_choose_fencing",
        "can_take_large_commits",
        "device_callers",
        "older_agents",
        "without_address",
        "without_retries",
    ),
    "hashelld.wire.self_check.SelfCheck": ("has_unit_timeouts",),
}
"""Fields of maps that are not stored, and that the last release has only for older ones, or never sends."""
PACKAGES = ("hashell", "hashelld")
PARTS = (*PACKAGES, "pyproject.toml")
LIMIT_S = 60.0
STEP_S = 0.1
VISIT_S = 0.05
VISIT_LIMIT_S = 1.0
T = TypeVar("T", bound=Answer)


def unpack(release: str, cache: Path) -> Path:
    """Unpack a released version into a folder that later runs can use again.

    The test is skipped if the repository has no history.
    """
    found = _git("cat-file", "-e", f"{release}^{{commit}}")
    if found is None or found.returncode != 0:
        why = "git is not installed" if found is None else found.stderr.decode(errors="replace").strip()
        pytest.skip(f"needs the repository's history, for the released version {release[:7]}: {why}")
    root = cache / release
    if root.exists():
        return root
    archive = _git("archive", release, *PARTS)
    assert archive is not None
    assert archive.returncode == 0, archive.stderr.decode(errors="replace")
    with tempfile.TemporaryDirectory(dir=cache) as folder:
        tree = Path(folder) / "tree"
        tree.mkdir()
        subprocess.run(["tar", "x", "-C", tree], input=archive.stdout, check=True)
        with suppress(OSError):  # Another run was faster. Use its folder.
            tree.rename(root)
    return root


def install(source: Path, folder: Path) -> None:
    """Replace the modules in a folder. Folders that held some stay, as they do when Python has left bytecode there."""
    for module in list(folder.rglob("*.py")):
        module.unlink()
    for package in PACKAGES:
        ignored = shutil.ignore_patterns("__pycache__")
        shutil.copytree(source / package, folder / package, ignore=ignored, dirs_exist_ok=True)


def _git(*words: str) -> subprocess.CompletedProcess[bytes] | None:
    """Run git in this repository; None if git is not installed."""
    try:
        return subprocess.run(["git", "-C", ROOT, *words], capture_output=True, check=False)
    except FileNotFoundError:
        return None


class Visitor:
    """A client that sends requests to `ocf:hashell:WebServer` all the time; a context manager."""

    def __init__(self, host: str, port: int) -> None:
        self._address = (host, port)
        self._is_over = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._answered_at = 0.0
        self.nodes: list[str] = []
        """The nodes that answered, in order, without repeats."""
        self.longest_s = 0.0
        """The longest time between two answers."""

    def __enter__(self) -> Visitor:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._is_over.set()
        self._thread.join()

    def await_answer(self, node: str) -> None:
        """Wait until this node answers."""
        wait_until(lambda: self.nodes[-1:] == [node], LIMIT_S, f"{node} answers")

    def _run(self) -> None:
        while not self._is_over.wait(VISIT_S):
            node = self._ask()
            if node is None:
                continue
            now = time.monotonic()
            if self.nodes:
                self.longest_s = max(self.longest_s, now - self._answered_at)
            if [node] != self.nodes[-1:]:
                self.nodes.append(node)
            self._answered_at = now

    def _ask(self) -> str | None:
        try:
            with socket.create_connection(self._address, timeout=VISIT_LIMIT_S) as server:
                server.sendall(b"GET / HTTP/1.0\r\n\r\n")
                with server.makefile("rb") as answer:
                    return node_of(answer.read())
        except OSError:
            return None


class Mixed:
    """A cluster with daemons and shells of both versions."""

    def __init__(self, cluster: LoopbackCluster, released: Path) -> None:
        self.cluster = cluster
        self.released = released
        self.marks: list[str] = []
        """Constraints without effect, one from each acknowledged commit."""

    def shell(self, name: str, *words: str, text: str = "") -> Ran:
        """Run today's shell with the daemon of this node."""
        return self.cluster[name].shell(*words, text=text).ok()

    def old_shell(self, name: str, *words: str, text: str = "") -> Ran:
        """Run the released shell with the daemon of this node."""
        return self.cluster[name].shell(*words, text=text, root=self.released).ok()

    def ask(self, name: str, request: Request, kind: type[T]) -> T:
        """Send a request to a daemon and return its answer."""
        with Reader(self.cluster, name) as reader:
            return reader.ask(request, kind)

    def dc(self) -> str:
        """The DC, according to the first node."""
        return wait_until(lambda: self.ask("node1", GetStatus(), StatusIs).dc, LIMIT_S, "a DC")

    def others(self, *names: str) -> list[str]:
        """All nodes except these."""
        return [name for name in self.cluster.daemons if name not in names]

    def replace(self, name: str, root: Path, number: signal.Signals = signal.SIGTERM) -> None:
        """Replace a daemon with one of the other version on the same folder, and wait until all nodes see it again."""
        daemon = self.cluster[name]
        before = self.incarnations(name)
        assert daemon.end(number) == (0 if number is signal.SIGTERM else -number)
        daemon.root = root
        daemon.start()
        wait_until(lambda: not before & self.incarnations(name), LIMIT_S, f"{name} is heard again", STEP_S)
        self.await_rest()
        assert str(root) in (daemon.folder / "state" / "shims" / "crm_mon").read_text(), (
            "the scripts for agents call the other version"
        )

    def incarnations(self, name: str) -> set[str]:
        """The incarnations of a node that its peers hear."""
        reports = (self.ask(other, GetStatus(), StatusIs) for other in self.others(name))
        return {link.incarnation for status in reports for link in status.links if link.node == name}

    def await_rest(self) -> None:
        """Wait until each node reports that all nodes are online and nothing is left to do."""
        wait_until(lambda: all(map(self.is_at_rest, self.cluster.daemons)), LIMIT_S, "all at rest", STEP_S)

    def is_at_rest(self, name: str) -> bool:
        """Does the cluster have a DC, all its nodes, and nothing to do?"""
        status = self.ask(name, GetStatus(), StatusIs)
        online = {view.node for view in status.nodes if view.online and not view.pending}
        return status.dc is not None and status.phase == "idle" and online == {*self.cluster.daemons}

    def declared_off(self) -> list[str]:
        """Lost and fenced nodes in the history."""
        entries = self.ask("node1", GetHistory(HISTORY_MAX), HistoryIs).entries
        return [entry.text for entry in entries if entry.kind == "confirmation"]

    @contextmanager
    def untouched(self, name: str, resource: str) -> Iterator[None]:
        """Assert that the process of a `WebServer` on this node is still the same afterwards."""

        def process() -> str:
            """The content of its pid file. The daemon of today has a folder of its own for such files."""
            (file,) = (self.cluster[name].folder / "state").glob(f"**/WebServer-{resource}.pid")
            return file.read_text()

        before = process()
        yield
        self.await_rest()
        assert process() == before, f"{resource} was restarted"

    def commit(self, resource: str) -> None:
        """Commit with shells of both versions to daemons of both versions, and check that all nodes get the changes."""
        for shell in (self.old_shell, self.shell):
            for name in {daemon.root: name for name, daemon in self.cluster.daemons.items()}.values():
                mark = f"mark{len(self.marks)}"
                shell(name, "-f", "-", text=f"configure\nlocation {mark} {resource} 0: {name}\ncommit\n")
                self.marks.append(mark)
        wait_until(self.is_same, LIMIT_S, f"all nodes have the same configuration, with {self.marks}", STEP_S)

    def is_same(self) -> bool:
        """Do all nodes have the same configuration and history, with everything that was acknowledged?"""
        cibs = [self.ask(name, GetCib(), CibIs) for name in self.cluster.daemons]
        logs = [self.log(name) for name in self.cluster.daemons]
        kept = {one.id for one in cibs[0].cib.objects}
        logged = {edit.object.id for _, _, edits in logs[0] for edit in edits if isinstance(edit, Put)}
        is_one = all(one == cibs[0] for one in cibs) and all(one == logs[0] for one in logs)
        return is_one and {*self.marks} <= kept & logged

    def log(self, name: str) -> list[tuple[Version, str, tuple[Edit, ...]]]:
        """The history according to a daemon, without texts."""
        entries = self.ask(name, GetHistory(HISTORY_MAX), HistoryIs).entries
        return [(entry.version, entry.kind, entry.edits) for entry in entries]


def fields_of(value: object, at: str = "") -> set[tuple[str, str]]:
    """All fields of a `--json` output with their types. The elements of a list are combined."""
    found = {(at, type(value).__name__)}
    if isinstance(value, dict):
        return found.union(*(fields_of(inner, f"{at}.{name}") for name, inner in value.items()))
    if isinstance(value, list):
        return found.union(*(fields_of(inner, f"{at}[]") for inner in value))
    return found


def fields_in(lines: str) -> set[tuple[str, str]]:
    """The fields of all answers to a script, with the number of the answer."""
    answers = [json.loads(line) for line in lines.splitlines()]
    return set().union(*(fields_of(answer, str(number)) for number, answer in enumerate(answers)))
