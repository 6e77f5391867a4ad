"""Runs a program beside the scene's cluster, and searches what it printed and the files that it wrote."""

from __future__ import annotations

import shutil
import tarfile
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from hashell.language.format import format_cib
from hashell.views.redaction.clear_text import ALWAYS, is_clear
from hashelld.agents import shims
from hashelld.model.secrecy.values import rewritten
from tests.e2e.leaks.places import in_xml
from tests.e2e.leaks.runner import Job, Printed, Runner
from tests.e2e.leaks.scene import IN_FILE, Scene


CRASHED: Final = ("Traceback (most recent", "internal error")
_OF_SERVICE: Final = ("start", "stop", "restart", "enable", "disable")
FAILING: Final = {
    "hashell check": "failing",
    "hashell verify": "x-plain",
    "hashell configure verify": "x-plain",
    "hashell cluster readiness": "Not ready",
    "hashell resource rebuild": "not a promotable clone",
    "hashell cluster backup": "partial",
    "hashell cluster replace": "another daemon",
    "hashell cluster reconfigure": "another daemon",
    "hashell cluster rolling": "another daemon",
    "pcs cluster verify": "x-plain",
    "hashell node delete": "is used by",
    "hashell cluster remove": "is used by",
    "hashell configure fencing_topology": "fencing levels already",
    "hashell configure resume": "no draft",
    "hashell configure rsctest": "Stop it first",
    "hashell configure ungroup": "is used by",
    "pcs stonith level verify": "does not appear to exist",
    "pcs cluster cib-push": "is not installed",
    **dict.fromkeys(("hashell configure filter", "crm cib commit"), "has the control character"),
    "crm_diff": "<diff",
    "crm_rule": "expired",
    **dict.fromkeys(("hashell stonith describe", "pcs stonith describe"), "no agent"),
    "hashell stonith test": "x-device",
    **{f"{program} cluster {verb}": "another daemon" for program in ("hashell", "pcs") for verb in _OF_SERVICE},
    **{f"pcs resource debug-{verb}": "is managed" for verb in ("start", "stop", "promote", "demote")},
    **{f"pcs cluster node {verb}": "is used by" for verb in ("delete", "clear")},
    **dict.fromkeys(("hb_standby", "hb_takeover"), "is for two nodes"),
    "pcs cluster edit": "needs a terminal",
    "pcs quorum device delete": "upgrade hashelld on node2",
    "pcs quorum unblock": "has a quorum",
}
"""Commands whose exit code is not 0 on this cluster, with something that they say."""


class Judge:
    """Collects the faults, and what each channel has printed. `{tmp}` in a word is the folder of the next program."""

    def __init__(self, scene: Scene, runner: Runner) -> None:
        self.scene = scene
        self.folder = scene.folder / "work"
        self.faults: list[str] = []
        self.shown: dict[str, set[str]] = {}
        """For each channel, the places whose texts it has printed."""
        self.clear: dict[str, set[str]] = {}
        """The same for secrets."""
        self._runner = runner
        self._given: dict[Path, bytes] = {}
        marks, cib = scene.marks, scene.planted.cib
        device = f"external/ipmi node1 192.0.2.1 me {marks.secret('ha.cf')} lan"
        self._files = {
            "planted.xml": in_xml(cib),
            "planted.crm": format_cib(rewritten(cib, lambda _name, text: "#" if text.startswith("# ") else text)),
            "ha.d/ha.cf": f"node node1\nnode node2\nucast eth0 127.0.0.2\nstonith_host * {device}\n",
            "ha.d/authkeys": f"auth 1\n1 sha1 {marks.secret('authkeys')}\n",
            "ha.d/haresources": "node1 10.0.0.9\n",
            "more.crm": f"primitive x ocf:test:Web params port=1 password={marks.secret('a loaded file')}\n",
            "token": "",
        }

    def begin(self) -> None:
        """A new folder with the files that lines name, and a new home."""
        shutil.rmtree(self.folder, ignore_errors=True)
        for name in ("ha.d", "home/shadows"):
            (self.folder / name).mkdir(parents=True)
        for name, text in self._files.items():
            self.give(name, text)

    def give(self, name: str, text: str) -> None:
        path = self.folder / name
        path.write_text(text)
        path.chmod(0o600)
        self._given[path] = text.encode()

    def is_changed(self, name: str) -> bool:
        return (self.folder / name).read_text() != self._files[name]

    def run(self, channel: str, words: Sequence[str], *, is_terminal: bool = False, **variables: str) -> Printed:
        """Run a program. `channel` is the name by which the product's table knows a command that prints secrets."""
        home = {"HOME": f"{self.folder}/home", "CIB_shadow_dir": f"{self.folder}/home/shadows"}
        words = tuple(word.replace("{tmp}", str(self.folder)) for word in words)
        variables = self.scene.variables | home | variables
        job = Job(words=self._started(words), folder=str(self.folder), variables=variables, is_terminal=is_terminal)
        printed = self._runner.run(job)
        label = f"{' '.join(words)[:120]!r} {'on a terminal' if is_terminal else 'in a pipe'}"
        if printed.code < 0 or any(sign in printed.text for sign in CRASHED):
            self.faults.append(f"{label}: crashed with {printed.code}: {printed.text[-300:]!r}")
        is_listed = is_clear(channel, is_piped=not is_terminal) and "--dry-run" not in words
        is_data = is_listed and channel in ALWAYS
        self.search(channel, label, printed.text, is_listed=is_listed, is_data=is_data and not is_terminal)
        for name, text in self._written():
            self.search(channel, f"{label}, file {name}", text, is_listed=is_data, is_data=is_data)
        return printed

    def search(self, channel: str, label: str, text: str, *, is_listed: bool = False, is_data: bool = False) -> None:
        """`is_listed`: it may have secrets. `is_data`: programs get the values as they are."""
        marks = self.scene.marks
        self.shown.setdefault(channel, set()).update(marks.shown_in(text))
        self.clear.setdefault(channel, set()).update(marks.secrets_in(text))
        self.faults += () if is_data else marks.leaks(label, text, is_clear=is_listed)
        if IN_FILE in marks.secrets_in(text):
            self.faults.append(f"{label}: secret of {IN_FILE}")

    def _started(self, words: tuple[str, ...]) -> tuple[str, ...]:
        """What the installed script of a program starts. Those that ask the daemon themselves are run as they are."""
        name, *rest = words
        if name in (*shims.ASKED, *shims.QUERIED):
            installed = self.scene.folder / "bin" / name
            return (str(installed if installed.exists() else self.scene.daemon.folder / "state/shims" / name), *rest)
        if name in shims.SHOWN:
            return ("hashell.compat.pacemaker", str(self.scene.daemon.socket), *words)
        return words if name == "hashell" else ("hashell", *words) if name == "pcs" else ("hashell.compat", *words)

    def _written(self) -> Iterator[tuple[str, str]]:
        """The new files. The configurations that were given, shadows and drafts are stores, not output."""
        for path in self.folder.rglob("*"):
            is_store = path.is_relative_to(self.folder / "home") or path.name.startswith("planted.")
            if is_store or not path.is_file() or self._given.get(path) == (content := path.read_bytes()):
                continue
            self._given[path] = content
            yield path.name, content.decode(errors="replace")
            with suppress(tarfile.TarError), tarfile.open(path) as archive:
                for member in archive:
                    if file := archive.extractfile(member):
                        yield member.name, file.read().decode(errors="replace")

    def must_succeed(self, line: str, *printed: Printed) -> None:
        """A line that never works shows nothing."""
        if all(one.code for one in printed) and not any(FAILING.get(line, "\0") in one.text for one in printed):
            self.faults.append(f"{line!r} did not work: {[one.text[-250:] for one in printed[-1:]]}")

    def conclude(self) -> None:
        if self.faults:
            raise AssertionError("\n".join(dict.fromkeys(self.faults)))
