"""Runs stories on whole machines: `python -m tests.machines [STORY…]`, as root, on a computer that is otherwise idle.

After each story the service must never have run twice, and must have every row that it has acknowledged. A log has
the consoles, the commands and all events in one order. If a story fails, the folder with the machines' disks is kept.
"""

from __future__ import annotations

import argparse
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from pathlib import Path

import msgspec

from tests.labs.loopback import ROOT
from tests.machines.images import Images
from tests.machines.lab import Lab, booted
from tests.machines.machine import has_kvm
from tests.machines.stories.setting import Setting, Story, name_of
from tests.machines.stories.table import SETTINGS, chosen, names
from tests.machines.writer import longest_wait_s
from tests.needs import missing


NEEDS = ("root", "ip", "git", "debootstrap", "ssh", "mkfs.ext4", "ipmi_sim", "qemu-system-x86_64", "qemu-img")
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


def run_setting(setting: Setting, stories: list[Story], images: Images, logs: Path, *, stay: bool) -> list[Result]:
    """Run stories one after the other on new machines, up to the first that fails."""
    image = images.get(setting.image)
    folder = Path(tempfile.mkdtemp(prefix=f"hashell-machines-{setting.name}-"))
    _tell(f"{setting.name}: booting {setting.size} machines in {folder}")
    results: list[Result] = []
    with booted(image, setting.size, folder) as lab:
        for story in stories:
            results.append(_play(lab, story, setting, is_first=not results))
            _tell(str(results[-1]))
            if results[-1].failure:
                break
        if stay:
            _tell(f"log in with {folder}/node1; Ctrl-C ends the machines")
            signal.pause()
    logs.mkdir(parents=True, exist_ok=True)
    shutil.copy(folder / "log", logs / f"{setting.name}.log")
    if not results[-1].failure:
        shutil.rmtree(folder)
    return results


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


def main(argv: list[str]) -> int:
    options = _parser().parse_args(argv)
    if lacking := [reason for thing in NEEDS if (reason := missing(thing))]:
        _tell("\n".join(lacking))
        return 1
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    _tell("the machines use KVM" if has_kvm() else "there is no usable KVM: the machines are emulated")
    results: list[Result] = []
    with tempfile.TemporaryDirectory(prefix="hashell-machines-") as scratch:
        images = Images(options.folder.resolve(), Path(scratch), _tell)
        for setting in SETTINGS:
            stories = chosen(setting, options.stories)
            while stories:
                done = run_setting(setting, stories, images, options.folder / "logs", stay=options.stay)
                results += done
                del stories[: len(done)]
    print(msgspec.json.encode(results).decode() if options.json else "\n".join(map(str, results)))
    return int(any(result.failure for result in results))


def _parser() -> argparse.ArgumentParser:
    listed = "\n".join(
        f"  {name_of(setting, story):28} {(story.__doc__ or '').splitlines()[0]}"
        for setting in SETTINGS
        for story in setting.stories
    )
    parser = argparse.ArgumentParser(
        prog="python -m tests.machines",
        description=__doc__,
        epilog=f"stories:\n{listed}",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument(
        "stories", nargs="*", type=_known, metavar="STORY", help="a story, or the part before its slash; by default all"
    )
    parser.add_argument(
        "--folder", type=Path, default=ROOT / "build/machines", help="for systems and logs (default: build/machines)"
    )
    parser.add_argument("--stay", action="store_true", help="keep the first machines running, to log in to them")
    parser.add_argument("--json", action="store_true", help="print the results as JSON")
    return parser


def _known(name: str) -> str:
    if name not in names():
        raise argparse.ArgumentTypeError(f"there is no story '{name}'; --help lists them")
    return name


def _tell(line: str) -> None:
    print(time.strftime("%T"), line, file=sys.stderr, flush=True)


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit(130)
