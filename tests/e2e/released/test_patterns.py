"""Patterns that a released version stored: one keeps its meaning, and one that hung its DC does not hang ours."""

from __future__ import annotations

import signal
from pathlib import Path

import pytest

from tests.e2e.released.releases import EARLY_RELEASES_ONLY
from tests.labs.loopback import PATIENT, ROOT, LoopbackCluster


pytestmark = pytest.mark.slow

STORED = r"""
configure
property stonith-enabled=false
primitive web1 ocf:hashell:Dummy
primitive webd ocf:hashell:Dummy
location numbered '/^web\d+$/' -inf: node1
location addresses '/^([a-z]+_?)+_ip$/' 100: node1
commit
"""
LONG = "postgresql_production_database_primary"


@EARLY_RELEASES_ONLY
def test_stored_patterns_are_carried_out(tmp_path: Path, released: Path):
    with LoopbackCluster(tmp_path, ("node1",), timers=PATIENT) as cluster:
        node = cluster["node1"]
        node.root = released
        cluster.start()
        node.shell("-f", "-", text=STORED, root=released).ok()
        cluster.await_place("webd", "node1")
        node.end(signal.SIGTERM)
        node.root = ROOT
        cluster.start()

        node.shell("configure", "primitive", LONG, "ocf:hashell:Dummy").ok()
        cluster.await_place(LONG, "node1")
        cluster.await_place("webd", "node1")
        assert cluster.places("web1", "node1") == []
        verified = node.shell("configure", "verify")
        assert r"numbered: the pattern '^web\d+$' relies on Python's '\d'" in verified.out + verified.err

        refused = node.shell("--force", "configure", "location", "huge", "/((a{255}){255}){255}/", "1:", "node1")
        assert refused.code == 1
        assert "is too large" in refused.err
        costly = r"/(.*)(.*)(.*)(.*)(.*)(.*)\1\2\3\4\5\6-/"
        refused = node.shell("--force", "configure", "location", "costly", costly, "1:", "node1")
        assert (refused.code, f"steps to match '{LONG}'" in refused.err) == (1, True), refused
