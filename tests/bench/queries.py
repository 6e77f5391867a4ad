"""Measures the processor time of agents' queries, on hashelld and on Pacemaker: `python -m tests.bench.queries`.

Both clusters have three nodes and the same configuration. A figure is the time of the command, plus what the daemons of
its node use beyond their time at rest. Needs root.
"""

from __future__ import annotations

import argparse
import sys
import tempfile
import time
from pathlib import Path

from tests.bench.usage import cpu_seconds
from tests.labs.hosts.pair import Pair
from tests.labs.stacks.hashelld import Hashelld
from tests.labs.stacks.pacemaker import DAEMONS, Pacemaker
from tests.labs.stacks.stack import Stack
from tests.labs.waiting import let_pass


CONFIGURATION = """\
primitive db ocf:pacemaker:Stateful
clone db-ha db meta promotable=true notify=true
primitive ip ocf:pacemaker:Dummy
colocation ip-with-db inf: ip db-ha:Promoted
"""
CALLS = {
    "crm_mon, XML": "crm_mon -1 --output-as=xml",
    "crm_mon of a piped cibadmin -Q": "CIB_file=<(cibadmin -Q) crm_mon -1 --output-as=xml",
    "crm_resource --locate": "crm_resource --resource db --locate",
    "crm_resource --meta -g": "crm_resource --resource db --meta --get-parameter notify",
    "crm_attribute --query": "crm_attribute --name stonith-enabled --query",
}
REPEAT = """\
PATH=/var/lib/hashell/shims:/usr/sbin:/usr/bin
unset TZ
TIMEFORMAT='%3U %3S'
{call} >/dev/null || exit
time for _ in $(seq {count}); do {call} >/dev/null || exit; wait; done
"""


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.bench.queries", description=__doc__)
    parser.add_argument("--calls", type=int, default=100)
    options = parser.parse_args(argv)
    columns = []
    for kind in (Hashelld, Pacemaker):
        with tempfile.TemporaryDirectory(prefix="hashell-bench-") as folder, kind(Path(folder)) as stack:
            stack.configure(CONFIGURATION)
            stack.await_idle()
            node = next(name for name in stack.names if name != stack.dc())
            columns.append([milliseconds(stack, node, call, options.calls) for call in CALLS.values()])
    print(f"{'processor ms for each call':<34}{'hashelld':>10}{'daemon':>8}{'Pacemaker':>12}{'daemons':>9}")
    for name, ours, theirs in zip(CALLS, *columns, strict=True):
        print(f"{name:<34}{sum(ours):10.1f}{ours[1]:8.1f}{sum(theirs):12.1f}{theirs[1]:9.1f}")
    return 0


def milliseconds(stack: Stack, node: str, call: str, count: int) -> tuple[float, float]:
    """What one call costs in its own processes, and in the daemons."""
    if isinstance(stack, Hashelld):
        pids = [Pair(stack.network).daemon_pid(node)]
    else:
        pids = [pid for name in DAEMONS for pid in stack[node].pids_of(name)]

    def used_s() -> float:
        return sum(map(cpu_seconds, pids))

    began, before_s = time.monotonic(), used_s()
    times = stack.run(node, "bash", "-c", REPEAT.format(call=call, count=count)).ok().err
    busy_s = used_s()
    let_pass(time.monotonic() - began)
    daemons_s = (busy_s - before_s) - (used_s() - busy_s)
    return 1000 * sum(map(float, times.split()[-2:])) / count, 1000 * daemons_s / (count + 1)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
