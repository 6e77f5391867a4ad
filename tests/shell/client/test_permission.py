"""A user outside the group of the daemon's socket is told the group, also by Tab."""

import grp
import os
import socket
import sys
from pathlib import Path

import pytest

from tests.labs.loopback import Ran, environment, run_to_end


pytestmark = [pytest.mark.gate, pytest.mark.needs("root")]
GROUP = grp.getgrgid(1).gr_name


def outsider(*words: str) -> Ran:
    """Without these capabilities, the modes of files also hold for root."""
    limited = ("setpriv", "--bounding-set", "-dac_override,-dac_read_search")
    return run_to_end([*limited, sys.executable, "-m", "hashell", *words], env=environment())


@pytest.mark.parametrize(("closed", "mode"), [("run", 0o050), ("run/s", 0o060), ("run", 0)])
def test_the_group_is_named_if_joining_it_would_help(closed: str, mode: int, tmp_path: Path) -> None:
    (tmp_path / "run").mkdir()
    path = str(tmp_path / "run/s")
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(path)
        listener.listen()
        os.chown(tmp_path / closed, -1, 1)
        (tmp_path / closed).chmod(mode)
        ran = outsider("--socket", path, "status")
        assert (ran.code, "Become root" in ran.err) == (3, True)
        assert (f"join the group {GROUP}" in ran.err) == bool(mode)
        for command in ("resource stop", "node standby"):
            tab = outsider("--tab", "bash", f"hashell --socket {path} {command} ", "", "63", "80")
            assert (f"join the group {GROUP}" in tab.out) == bool(mode)
