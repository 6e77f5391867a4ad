"""`resource logs` reads the journal of a real unit."""

from __future__ import annotations

import re
from collections.abc import Iterator

import pytest

from tests.labs.hosts.server import UNITS
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import Setup


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs)]


@pytest.fixture
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HashelldLab]:
    with HashelldLab(tmp_path_factory.mktemp("lab"), Setup(names=("node1", "node2"), deadtime_s=20)) as made:
        yield made


def test_logs_follow_a_unit_to_the_other_node(lab: HashelldLab):
    script = r"printf 'password=hunter22 \\033[1mon\\377\\n'; for n in $$(seq 9999); do echo %H $$n; sleep 0.2; done"
    for name in ("node1", "node2"):
        lab[name].write(f"{UNITS}/talk.service", f'[Service]\nExecStart=/bin/sh -c "{script}"\n')
    lab.configure("primitive talk systemd:talk\nlocation l-talk talk 100: node1\n")
    lab.await_idle()
    last = lab.shell("node2", "resource", "logs", "talk", "-n", "500").ok()
    assert (last.err, "password=****** on\ufffd\n" in last.out) == ("On node1:\n", True)
    assert lab.shell("node1", "resource", "logs", "talk", "node2").ok().out == ""
    line = """hashell resource logs talk -f -n 500 >/root/out 2>&1 &
    until grep -q 'On node1' /root/out; do sleep 0.1; done
    hashell --wait resource move talk node2 >/dev/null
    until grep -q 'node2 9$' /root/out; do sleep 0.1; done
    kill $!; cat /root/out"""
    old, new = lab.run("node2", "sh", "-c", line).ok().out.split("On node2:\n")
    for node, text in (("node1", old), ("node2", new)):
        counts = re.findall(rf"{node} (\d+)$", text, re.MULTILINE)
        assert counts == [str(count + 1) for count in range(max(1, len(counts)))]
    assert ("Stopped talk.service" in old + new, "skipped" in old + new) == (True, False)
