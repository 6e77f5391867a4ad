"""With the timers of `cluster init`, a silence of 2 s gets nobody fenced and nothing restarted."""

from __future__ import annotations

import os
import re
import signal
from pathlib import Path

import pytest

from hashelld.config.timers import INIT_TIMERS
from tests.labs.stacks.hashelld import Hashelld
from tests.labs.stacks.stack import THREE, Setup
from tests.labs.waiting import let_pass


pytestmark = [pytest.mark.slow, pytest.mark.timed, pytest.mark.needs(*Hashelld.needs)]
SILENCE_S = 2
HARM = re.compile(r"event=(?:peer\.lost|dc\.elected|agent\.failed).*|operation=(?:start|stop)")


class AsInitialized(Hashelld):
    def _timers(self) -> dict[str, str]:
        return {"timers": INIT_TIMERS}

    def pause(self, node: str) -> None:
        pid = self._pid(node)
        assert pid
        os.kill(pid, signal.SIGSTOP)
        let_pass(SILENCE_S)
        os.kill(pid, signal.SIGCONT)

    def gap(self, node: str) -> None:
        self.cut(node)
        let_pass(SILENCE_S)
        self.mend()

    def harm(self) -> list[str]:
        return [*self.fenced, *(one for node in self.names for one in HARM.findall(self.log(node).read_text()))]


@pytest.mark.parametrize("size", [2, 3])
def test_a_pause_or_a_network_gap_of_any_node_does_no_harm(tmp_path: Path, size: int) -> None:
    with AsInitialized(tmp_path, Setup(names=THREE[:size])) as stack:
        stack.configure("primitive app ocf:hashell:Dummy op monitor interval=1s\nclone apps app\n")
        stack.await_idle()
        before = stack.harm()
        assert before.count("operation=start") >= size
        for node in stack.names:
            for silence in (stack.pause, stack.gap):
                silence(node)
                let_pass(2 * SILENCE_S)
                assert stack.harm() == before
        stack.cut_power("node1")
        stack.await_fenced("node1")
