"""The servers of the tests have the settings that hashell-databases(7) gives."""

from __future__ import annotations

import pytest

from tests.databases import galera, postgresql, redis
from tests.labs.loopback import ROOT


EXAMPLE = {"ip": "10.0.0.9", "node": "node1", "address": "10.0.0.1", "nodes": "node1,node2,node3"}


@pytest.mark.parametrize(
    "settings", [postgresql.Paf.settings, galera.SETTINGS, redis.SETTINGS], ids=["postgresql", "galera", "redis"]
)
def test_the_manual_has_the_settings(settings: str) -> None:
    assert f"```text\n{settings.format(**EXAMPLE)}```" in (ROOT / "man/hashell-databases.7.md").read_text()
