"""Export a cluster as a user would, and let the other clusters' own programs judge the files."""

from __future__ import annotations

import subprocess
from pathlib import Path

from msgspec.structs import replace

from hashell.client.port import Ended
from hashell.outcomes import Message
from hashelld.config.file import parse
from hashelld.takeover.votes import modes
from hashelld.wire.client import QuorumStatus
from tests.shell.memory import Shell


HOST = """\
ip link set lo up
ip link add eth0 type veth peer name eth1
ip link set eth0 up
ip address add 10.0.0.1/24 dev eth0
ip address add 10.1.0.1/24 dev eth0"""
ADDRESSES = "2: eth0    inet 10.0.0.1/24 brd 10.0.0.255 scope global eth0\n"


def export(folder: Path, kind: str, toml: str, crm: str, *words: str, addresses: str = ADDRESSES) -> Message:
    """Export the cluster of these two texts into FOLDER/left."""
    (folder / "etc").mkdir(exist_ok=True)
    (folder / "etc" / "hashelld.toml").write_text(toml)
    founding = parse(toml, str(folder / "etc" / "hashelld.toml"), "n1").founding
    shell = Shell(crm)
    quorum = QuorumStatus(
        has_quorum=True,
        votes=1,
        total=1,
        reason="",
        two_node=founding.two_node,
        voters=founding.votes,
        modes=modes(founding),
    )
    shell.client.status = replace(shell.client.status, quorum=quorum)
    shell.programs.answers["ip"] = Ended(code=0, out=addresses)
    said = shell.run(" ".join((f"cluster export {kind} {folder}/left --dir {folder}/etc", *words)))
    assert isinstance(said, Message)
    return said


def accepted_by(program: str, folder: Path) -> str:
    """What the program says of the files, on a host of its own with the addresses and interfaces that they name."""
    lines = {
        "corosync": f"mount --bind {folder} /etc/corosync; corosync -t",
        "keepalived": f"keepalived -t -f {folder}/n1/keepalived.conf",
    }
    ran = subprocess.run(
        ["unshare", "--net", "--mount", "sh", "-ec", f"{HOST}; {lines[program]}"],
        capture_output=True,
        text=True,
        check=False,
    )
    return "" if ran.returncode == 0 else ran.stderr or f"exit {ran.returncode}"
