"""Runs stories on whole machines: `python -m tests.machines [STORY…]`, as root, on a computer that is otherwise idle.

After each story the service must never have run twice, and must have every row that it has acknowledged. A log has
the consoles, the commands and all events in one order. If a story fails, the folder with the machines' disks is kept.
"""

from __future__ import annotations

import argparse
import signal
import sys
from pathlib import Path

import msgspec

from tests.machines.playing import FOLDER, lacks, play
from tests.machines.stories.setting import name_of
from tests.machines.stories.table import SETTINGS, names


def main(argv: list[str]) -> int:
    options = _parser().parse_args(argv)
    if lacking := lacks():
        print(*lacking, sep="\n", file=sys.stderr)
        return 1
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    results = list(play(options.stories, options.folder, stay=options.stay))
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
    parser.add_argument("--folder", type=Path, default=FOLDER, help="for systems and logs (default: build/machines)")
    parser.add_argument("--stay", action="store_true", help="keep the first machines running, to log in to them")
    parser.add_argument("--json", action="store_true", help="print the results as JSON")
    return parser


def _known(name: str) -> str:
    if name not in names():
        raise argparse.ArgumentTypeError(f"there is no story '{name}'; --help lists them")
    return name


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit(130)
