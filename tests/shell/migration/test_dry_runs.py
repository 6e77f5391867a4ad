"""The dry run of an import ends as the real run does."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.errors import Refused
from hashell.outcomes import Listing
from tests.shell.memory import Shell


NODES = "nodelist {\nnode {\nname: a\nring0_addr: 10.0.0.1\n}\nnode {\nname: b\nring0_addr: 10.0.0.2\n}\n}\n"
SOUND = f"totem {{\ntoken: 2000\n}}\n{NODES}"
LOSSY = "vrrp_instance a {\ninterface eth0\nvirtual_router_id 1\nvirtual_ipaddress {\n10.0.0.1\n}\n}\n"


@pytest.mark.parametrize(
    ("text", "words", "is_there", "code"),
    [
        (SOUND, "", False, 0),
        (SOUND, "", True, 1),
        (SOUND.replace("token: 2000", "interface {\nmcastport: 70000\n}"), "", False, 1),
        (SOUND.replace("name: b", "name: b/c"), "", False, 1),
        (SOUND.replace("ring0_addr: 10.0.0.2", "ring0_addr: 2"), "", False, 1),
        (LOSSY, "a=10.0.0.1 b=10.0.0.2", False, 1),
        (LOSSY, "a=10.0.0.1 b=10.0.0.2 --partial", False, 0),
    ],
    ids=["sound", "files-exist", "port", "name", "address", "loss", "partial"],
)
def test_both_end_alike(tmp_path: Path, text: str, words: str, is_there: bool, code: int):
    (tmp_path / "old.conf").write_text(text)
    if is_there:
        (tmp_path / "cluster.key").write_text("")
    line = f"cluster import {tmp_path}/old.conf {words} --own a --dir {tmp_path}"
    shown = Shell().run(f"{line} --dry-run")
    assert isinstance(shown, Listing)
    assert (shown.exit_code, "ends with an error" in shown.text, "[[nodes]]" in shown.text) == (code, bool(code), True)
    if code:
        with pytest.raises(Refused):
            Shell().run(line)
    else:
        Shell().run(line)
    assert (tmp_path / "hashelld.toml").exists() == (not code)
