"""Runs every file of tests and every story on whole machines, and records each as it finishes."""

from __future__ import annotations

import subprocess
import tempfile
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from typing import Final
from xml.etree import ElementTree as ET

import pytest

from tests.check import record
from tests.check.programs import run, say
from tests.check.record import Entry
from tests.machines import playing
from tests.machines.stories.setting import name_of
from tests.machines.stories.table import SETTINGS
from tests.tiers import PROCESSORS


FOLDER: Final = Path("build/release")
RECORD: Final = FOLDER / "record.jsonl"
STORIES: Final = tuple(name_of(setting, story) for setting in SETTINGS for story in setting.stories)


def files_and_stories(root: Path) -> list[str]:
    return [*sorted(str(file.relative_to(root)) for file in root.glob("tests/**/test_*.py")), *STORIES]


class ReleaseRun:
    """Nothing begins once `has_time` says no; what has begun is finished."""

    def __init__(self, root: Path, has_time: Callable[[], bool]) -> None:
        self._root, self._has_time = root, has_time
        self._record = root / RECORD
        self._record.parent.mkdir(parents=True, exist_ok=True)
        self._is_interrupted = False

    def resume(self, names: Sequence[str]) -> None:
        """Run what is not in the record, and then again what has not passed."""
        entries = record.read(self._record)
        self.run([name for name in names if name not in entries])
        self.run([name for name in names if name in entries and entries[name].result != "passed"])

    def run(self, names: Sequence[str]) -> None:
        """Files run side by side. Timed tests and stories then have the machine to themselves."""
        if (files := [name for name in names if name not in STORIES]) and self._has_time():
            listed = run("pytest", "--collect-only", "-q", "-m", "timed", *files, root=self._root).stdout
            timed = [file for file in files if f"{file}::" in listed]
            self._run_files([file for file in files if file not in timed], at_once=PROCESSORS + 1)
            self._run_files(timed, at_once=1)
        if (stories := [name for name in names if name in STORIES]) and self._has_time():
            self._run_stories(stories)

    def report(self, names: Sequence[str]) -> bool:
        """Print the record. True if nothing has failed, and nothing remains."""
        entries = record.read(self._record)
        say(f"the record, from {RECORD}")
        print(*record.summary(names, entries), sep="\n")
        return all(name in entries and entries[name].result != "failed" for name in names)

    def _run_files(self, files: Sequence[str], at_once: int) -> None:
        with ThreadPoolExecutor(at_once) as pool:
            try:
                list(pool.map(self._run_file, files))
            except KeyboardInterrupt:
                self._is_interrupted = True
                raise

    def _run_file(self, file: str) -> None:
        if not self._has_time():
            return
        commit, log = self._commit(), FOLDER / f"{file.replace('/', '.')}.log"
        with tempfile.NamedTemporaryFile() as report:
            done = run("pytest", f"--junitxml={report.name}", file, root=self._root)
            (self._root / log).write_text(done.stdout, encoding="utf-8")
            if done.returncode == pytest.ExitCode.OK:
                reasons = {skip.get("message", "") for skip in ET.parse(report.name).iter("skipped")}
                self._add(Entry(file, "skipped" if reasons else "passed", commit, "; ".join(sorted(reasons))))
            elif not self._is_interrupted:
                self._add(Entry(file, "failed", commit, f"see {log}"))

    def _run_stories(self, stories: Sequence[str]) -> None:
        commit = self._commit()
        if lacks := playing.lacks():
            for story in stories:
                self._add(Entry(story, "skipped", commit, "; ".join(lacks)))
            return
        with closing(playing.play(stories)) as results:
            for result in results:
                self._add(Entry(result.story, "failed" if result.failure else "passed", commit, result.failure))
                if not self._has_time():
                    break

    def _add(self, entry: Entry) -> None:
        record.add(self._record, entry)
        say(str(entry))

    def _commit(self) -> str:
        words = ["git", "describe", "--always", "--dirty"]
        try:
            return subprocess.check_output(words, cwd=self._root, text=True, stderr=subprocess.DEVNULL).strip()
        except (OSError, subprocess.CalledProcessError):
            return "no-commit"
