"""Plays stories on whole machines, and yields the result of each as it ends."""

from __future__ import annotations

import shutil
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from collections.abc import Collection, Iterator
from pathlib import Path

import msgspec

from tests.labs.loopback import ROOT
from tests.machines.images import Images
from tests.machines.lab import Lab, booted
from tests.machines.machine import has_kvm
from tests.machines.stories.setting import Setting, Story, name_of
from tests.machines.stories.table import SETTINGS, chosen
from tests.machines.writer import longest_wait_s
from tests.needs import missing


NEEDS = ("root", "ip", "git", "debootstrap", "ssh", "mkfs.ext4", "ipmi_sim", "qemu-system-x86_64", "qemu-img")
FOLDER = ROOT / "build/machines"
FAILURES = (AssertionError, OSError, subprocess.SubprocessError)


class Result(msgspec.Struct, frozen=True):
    """How a story went."""

    story: str
    took_s: int
    longest_wait_s: float
    """Of the client."""
    failure: str = ""

    def __str__(self) -> str:
        said = f"FAILED: {self.failure}" if self.failure else "passed"
        return f"{self.story:28} {self.took_s:5} s, the client waited {self.longest_wait_s:5.1f} s at most: {said}"


def lacks() -> list[str]:
    """Why no story can run on this computer."""
    return [reason for thing in NEEDS if (reason := missing(thing))]


def play(wanted: Collection[str], folder: Path = FOLDER, *, stay: bool = False) -> Iterator[Result]:
    """Closing the iterator ends the machines."""
    _tell("the machines use KVM" if has_kvm() else "there is no usable KVM: the machines are emulated")
    with tempfile.TemporaryDirectory(prefix="hashell-machines-") as scratch:
        images = Images(folder.resolve(), Path(scratch), _tell)
        for setting in SETTINGS:
            stories = chosen(setting, wanted)
            while stories:
                yield from _play_setting(setting, stories, images, folder / "logs", stay=stay)


def _play_setting(
    setting: Setting, stories: list[Story], images: Images, logs: Path, *, stay: bool
) -> Iterator[Result]:
    """Take stories from the list and run them on new machines, up to the first that fails."""
    image = images.get(setting.image)
    folder = Path(tempfile.mkdtemp(prefix=f"hashell-machines-{setting.name}-"))
    _tell(f"{setting.name}: booting {setting.size} machines in {folder}")
    result = None
    try:
        with booted(image, setting.size, folder, setting.processors) as lab:
            while stories and not (result and result.failure):
                result = _play(lab, stories.pop(0), setting, is_first=result is None)
                _tell(str(result))
                yield result
            if stay:
                _tell(f"log in with {folder}/node1; Ctrl-C ends the machines")
                signal.pause()
    finally:
        if result:
            logs.mkdir(parents=True, exist_ok=True)
            shutil.copy(folder / "log", logs / f"{setting.name}.log")
            if not result.failure:
                shutil.rmtree(folder)


def _play(lab: Lab, story: Story, setting: Setting, *, is_first: bool) -> Result:
    name, failure = name_of(setting, story), ""
    try:
        if is_first and setting.prepare:
            setting.prepare(lab)
            _tell(f"{setting.name}: ready after {lab.timeline.now_s():.0f} s")
        lab.since_s = lab.timeline.now_s()
        lab.timeline.write("lab", f"=== {name}")
        story(lab)
        lab.judge()
    except FAILURES as error:
        lab.timeline.write("lab", traceback.format_exc())
        _tell(traceback.format_exc())
        failure = str(error).partition("\n")[0] or "see the log"
    waited_s = round(longest_wait_s(lab.writer.acks, lab.since_s), 1)
    return Result(name, round(lab.timeline.now_s() - lab.since_s), waited_s, failure)


def _tell(line: str) -> None:
    print(time.strftime("%T"), line, file=sys.stderr, flush=True)
