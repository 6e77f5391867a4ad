"""The whole walk: every procedure on every cluster, interrupted after each of its steps. Needs root."""

from __future__ import annotations

import argparse
import os
import shutil
import sys
import tempfile
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from fnmatch import fnmatch
from pathlib import Path

from tests.needs import missing
from tests.procedures.site import NEEDS
from tests.procedures.walk import CASES, Case, walk


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.procedures", description=__doc__)
    parser.add_argument("cases", nargs="*", default=["*"], metavar="CASE", help="such as 'rolling/*' or '*/sbd/kill'")
    parser.add_argument("--jobs", type=int, default=2 * len(os.sched_getaffinity(0)), help="cases at once")
    parser.add_argument("--keep", action="store_true", help="keep the transcripts of cases that pass, too")
    options = parser.parse_args()
    cases = dict.fromkeys(case for pattern in options.cases for case in CASES if fnmatch(str(case), pattern))
    if not cases:
        parser.error(f"no such case; there are: {' '.join(map(str, CASES))}")
    if reasons := [*filter(None, map(missing, NEEDS))]:
        parser.error("; ".join(reasons))
    began = time.monotonic()
    with ThreadPoolExecutor(options.jobs) as pool:
        counts = [count for count in pool.map(lambda case: _run(case, keeps=options.keep), cases) if count is not None]
    minutes = (time.monotonic() - began) / 60
    print(f"{len(counts)} of {len(cases)} cases passed, with {sum(counts)} interruptions, in {minutes:.0f} min")
    return int(len(counts) < len(cases))


def _run(case: Case, *, keeps: bool) -> int | None:
    """The number of interruptions; None if the case fails."""
    folder, began = Path(tempfile.mkdtemp(prefix=f"walk-{str(case).replace('/', '-')}-")), time.monotonic()
    try:
        count = walk(case, folder)
    except Exception as failure:  # noqa: BLE001 - the other cases go on
        (folder / "failure.txt").write_text(traceback.format_exc())
        print(f"FAILED {case}: see {folder}/*.txt\n{str(failure)[-600:]}", flush=True)
        return None
    shutil.rmtree(folder / "net" if keeps else folder)
    passed = f"passed {case}: {count} interruptions, {time.monotonic() - began:.0f} s"
    print(f"{passed} {folder}" if keeps else passed, flush=True)
    return count


if __name__ == "__main__":
    sys.exit(main())
