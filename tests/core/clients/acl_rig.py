"""A single node whose account `anna` has a given role."""

from __future__ import annotations

from tests.core.alone import Alone


BASE = """\
node n1
primitive vip ocf:x:A params ip=10.0.0.9 password=hushhush
primitive db ocf:x:B params key=alsosecret
property stonith-enabled=false enable-acl=true
"""
OBSERVER = "read cib deny xpath:\"//nvpair[@name='password']\" deny ref:db deny xpath:\"//lrm_resource[@id='db']\""


def cluster(role: str = OBSERVER, more: str = "") -> Alone:
    return Alone(f"{BASE}role r {role}\nacl_target anna r\n{more}")
