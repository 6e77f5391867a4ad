"""Both stacks give their hosts what real services need, and fence a host that is cut off."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.labs.hosts.netns import CLIENT
from tests.labs.stacks.hashelld import Hashelld
from tests.labs.stacks.pacemaker import Pacemaker
from tests.labs.stacks.stack import Setup, Stack


pytestmark = [pytest.mark.slow, pytest.mark.needs(*Pacemaker.needs, "ping")]
BOOT_ID = "/proc/sys/kernel/random/boot_id"


@pytest.mark.parametrize("kind", [Hashelld, Pacemaker])
def test_a_host_that_is_cut_off_is_fenced_and_returns_with_its_disk(kind: type[Stack], tmp_path: Path) -> None:
    with kind(tmp_path, Setup(deadtime_s=4, at_boot="echo booted >>/srv/boots")) as stack:
        assert stack.run("node3", "cat", "/sys/class/net/eth0/address").out == "02:68:73:00:00:03\n"
        assert (stack.run("node3", "test", "-e", "/usr/sbin/crm_mon").code == 0) == (kind is Pacemaker)
        first_boot = stack.run("node3", "cat", BOOT_ID).ok().out

        stack.cut("node3")
        stack.run("node3", "ping", "-c1", CLIENT).ok()
        stack.await_fenced("node3")
        stack.await_idle("node1", "node2")
        stack.mend()
        stack.boot("node3")
        stack.await_idle()

        assert stack.run("node3", "cat", BOOT_ID).ok().out != first_boot
        assert [stack[name].path("/srv/boots").read_text().count("booted") for name in stack.names] == [1, 1, 2]
        stack.stop("node2")
        stack.await_idle()
        assert (stack.running(), stack.fenced) == (("node1", "node3"), ["node3"])
        assert stack.dc() in stack.running()
