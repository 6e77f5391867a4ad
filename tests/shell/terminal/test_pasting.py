"""Blocks as public guides have them, pasted into the prompt: each works, or the prompt says why not."""

# ruff: noqa: RUF001 - web pages change signs

from __future__ import annotations

import os
import sys
from pathlib import Path

import pexpect
import pytest


ROOT = Path(__file__).resolve().parents[3]
LIMIT_S = 60
BLOCKS = {
    "single commands with root's prompt": (
        "# crm configure property stonith-enabled=false\n# crm configure rsc_defaults resource-stickiness=200\n",
        "resource-stickiness: .* 200 .in the draft",
    ),
    "a session with prompts": (
        """\
oak:~ # crm configure
crm(live)configure# primitive addr ocf:heartbeat:IPaddr2 \\
   > params ip=192.0.2.30 cidr_netmask=24 \\
   > op monitor interval=10s timeout=20s
crm(live)configure# commit
crm(live)configure# exit
bye
""",
        "Committed as",
    ),
    "the output of configure show": (
        """\
node oak \\
	attributes standby="off"
property $id="cib-bootstrap-options" \\
	no-quorum-policy="ignore" \\
	default-action-timeout="60s"
""",
        "no-quorum-policy: stop .* ignore .in the draft",
    ),
    "replicated storage": (
        """\
primitive disk ocf:linbit:drbd \\
  params drbd_resource="mail" \\
  op monitor interval="29s" role="Master" \\
  op monitor interval="31s" role="Slave"

ms disk-ms disk \\
  meta master-max="1" master-node-max="1" \\
       clone-max="2" clone-node-max="1" notify="true"
""",
        "disk-ms is in the draft",
    ),
    "a file system with signs of a web page": (
        """\
# The mail spool
primitive spool ocf:heartbeat:Filesystem \\
    params device=“/dev/drbd0” directory=“/srv/mail” fstype=“xfs”
colocation spool-with-disk inf: spool disk-ms:Master
order disk-first inf: disk-ms:promote spool:start
""",
        "disk-first is in the draft",
    ),
    "a here-document": (
        """\
sudo crm configure <<EOF
# One after the other
primitive mta systemd:postfix op monitor interval=30s
group post addr mta
EOF
""",
        "group post is in the draft",
    ),
    "a rule": ("location near post \\\n  rule 50: #uname eq oak\n", "location near is in the draft"),
    "a backslash too many": (
        "ms cache-ms disk \\\n  meta notify=true \\\ncommit\n",
        "line 2 ends with a backslash, but line 3 begins a new statement",
    ),
    "a dash too many": ("primitive a–b ocf:hashell:Dummy\n", "en dash"),
    "a typing error in the middle": (
        "tag all: post\nprimitve late ocf:hashell:Dummy\ntag some: post\n",
        "did not run. They are at the prompt again",
    ),
}


@pytest.mark.slow
def test_blocks_of_public_guides(tmp_path):
    path = tmp_path / "web.crm"
    environment = {
        **os.environ,
        "TERM": "xterm-256color",
        "XDG_STATE_HOME": str(tmp_path),
        "PROMPT_TOOLKIT_NO_CPR": "1",
    }
    words = ["-m", "hashell", "--force", "--yes", "--cib", str(path)]
    child = pexpect.spawn(
        sys.executable, words, cwd=str(ROOT), env=environment, dimensions=(50, 200), encoding="utf-8", timeout=LIMIT_S
    )
    child.expect("# ")
    for block, told in BLOCKS.values():
        child.send("configure\r")
        child.expect("configure[*]?# ")
        child.send(f"\x1b[200~{block}\x1b[201~\r")
        child.expect(told)
        child.expect("# ")
        child.send("\x03")
    child.send("commit\r")
    child.expect("Committed as")
    child.send("quit\r")
    child.expect(pexpect.EOF)
    child.close()
    written = path.read_text(encoding="utf-8")
    for part in ("resource-stickiness=200", "ip=192.0.2.30", 'directory="/srv/mail"', "group post addr mta", "tag all"):
        assert part in written
    assert not [part for part in ("cache-ms", "late", "tag some") if part in written]
