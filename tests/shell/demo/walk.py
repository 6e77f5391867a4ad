"""A program that types every command into a shell at a demo's socket, and tells what they start and where they write.

Its arguments are the socket, and a folder for the files that the lines name. A write outside that folder and the demo's
is prevented, and so is a program that is not harmless: a fault must not harm the machine that runs the test.
"""

from __future__ import annotations

import io
import json
import os
import sys
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path

from hashell.client.demo_folder import STAND_IN, demo_of
from hashell.main import main
from tests.shell.lines import LINES


_NAMES = {
    "ocf:test:": "ocf:hashell:",
    "web.port": "web.params.content",
    "set port": "set content",
    "stash port": "stash address",
    "unit=nginx ip=10.0.0.9": "unit=hashell-test-none ip=127.0.0.9",
}
"""What the lines name, and what the demo has instead."""
_NODES = "node1=127.0.0.1 node2=127.0.0.2 --own node1"
MORE = (
    *(f"cluster {verb} {nodes}" for verb in ("enable", "disable", "restart") for nodes in ("node2", "--all")),
    f"cluster init {_NODES}",
    f"cluster init {_NODES} --ssh",
    f"cluster init {_NODES} --dir /etc/hashell --force",
    "cluster join --file {tmp}/token --own node2",
    f"cluster import heartbeat {{tmp}}/ha.d {_NODES}",
    "cluster import pacemaker",
    "cluster export pacemaker",
    "cluster add node4=127.0.0.4",
    "cluster token",
    "pcs cluster stop node2",
    "pcs cluster enable --all",
    "report",
    "options set theme colourblind",
    "web link",
    "demo",
    "configure primitive u systemd:hashell-test-none op monitor interval=1s --force\nmaintenance action u start",
    "cib new other\ncluster stop",
)
"""Lines that differ from those of `LINES` in what they would do to a machine."""
_QUESTIONS = ("meta-data", "metadata", "-m", "getinfo-xml", "getinfo-devname", "getconfignames")
_READERS = ("cat", "ip -o address show", "ip -4 route show", "ip -6 route show")
_WRITES = os.O_WRONLY | os.O_RDWR | os.O_CREAT
_CHANGES = {"os.mkdir": 1, "os.remove": 1, "os.rmdir": 1, "os.chmod": 1, "os.truncate": 1, "os.rename": 2}
"""Events of Python's audit, and how many of their first arguments are paths."""


class Witness:
    """Notes and prevents the programs and the writes of this process that could reach the machine."""

    def __init__(self, demo: str, named: str) -> None:
        self._demo = demo
        self._allowed = [demo, named, os.devnull]
        self.started: list[list[str]] = []
        self.written: list[str] = []

    def __call__(self, event: str, arguments: tuple) -> None:
        if event in ("subprocess.Popen", "os.posix_spawn", "os.exec"):
            words = [os.fsdecode(word) for word in arguments[1]]
            if not self._is_harmless(words):
                self.started.append(words)
                raise PermissionError(13, "not in the demo", words[0])
        count = int(bool(arguments[2] & _WRITES)) if event == "open" else _CHANGES.get(event, 0)
        for path in arguments[:count]:
            if isinstance(path, int) or (event == "os.mkdir" and Path(path).is_dir()):
                continue
            if not any(Path(os.fsdecode(path)).resolve().is_relative_to(one) for one in self._allowed):
                self.written.append(os.fsdecode(path))
                raise PermissionError(13, "outside the demo", path)

    def _is_harmless(self, words: list[str]) -> bool:
        """An agent behind the stand-in, a question for metadata or networks, or the filter that a line names."""
        is_confined = words[:2] == ["/bin/sh", f"{self._demo}/{STAND_IN}"]
        return is_confined or words[-1] in _QUESTIONS or " ".join(words) in _READERS


def typed(folder: Path, text: str) -> tuple[int, str]:
    """Run lines in one shell. Returns its exit code, and what it printed."""
    for old, new in _NAMES.items():
        text = text.replace(old, new)
    script = folder / "script"
    script.write_text(text.replace("{tmp}", str(folder)) + "\n")
    printed = io.StringIO()
    with redirect_stdout(printed), redirect_stderr(printed):
        code = main(["--socket", sys.argv[1], "--yes", "--file", str(script)])
    return code, printed.getvalue()


def walk(folder: Path) -> dict[str, tuple[int, str]]:
    """Each command begins with all nodes running, and with the first configuration."""
    (folder / "ha.d").mkdir()
    (folder / "ha.d" / "authkeys").write_text("auth 1\n1 sha1 key\n")
    (folder / "ha.d" / "authkeys").chmod(0o600)
    (folder / "ha.d" / "ha.cf").write_text("node node1\nnode node2\nucast eth0 127.0.0.2\n")
    (folder / "ha.d" / "haresources").write_text("node1 127.0.0.9\n")
    typed(folder, f"cluster init {_NODES} --dir {{tmp}}/first")
    (folder / "token").write_text(typed(folder, "cluster token --dir {tmp}/first")[1])
    typed(folder, "configure save {tmp}/first.crm")
    answers = {}
    for name, text in {**{name: "\n".join(lines) for name, lines in LINES.items()}, **{m: m for m in MORE}}.items():
        answers[name] = typed(folder, text.replace("{tmp}/etc", f"{{tmp}}/etc{len(answers)}"))
        typed(folder, "cib delete s")
        typed(folder, "cluster start --all\nconfigure load replace {tmp}/first.crm --force")
    return answers


if __name__ == "__main__":
    demo = demo_of(sys.argv[1])
    assert demo, "this is for a demo only"
    witness = Witness(demo, sys.argv[2])
    sys.addaudithook(witness)
    found = walk(Path(sys.argv[2]))
    json.dump({"answers": found, "started": witness.started, "written": witness.written}, sys.stdout)
