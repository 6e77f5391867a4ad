"""What users copy gives a unit more time than systemd does. A stop that times out gets the node fenced."""

from __future__ import annotations

import re

import pytest

from tests.labs.loopback import ROOT


SYSTEMD_TIMEOUT_S = 90
"""DefaultTimeoutStartSec and DefaultTimeoutStopSec."""
FILES = (*sorted(ROOT.glob("hashell/cluster/recipes/built_in/*.crm")), *sorted(ROOT.glob("man/*.md")))
UNITS = [
    (file.name, statement)
    for file in FILES
    for statement in re.findall(r"^primitive \S+ '?systemd:(?:\\\n|.)*", file.read_text(encoding="utf-8"), re.MULTILINE)
]


@pytest.mark.parametrize("operation", ["start", "stop"])
def test_the_cluster_waits_longer_than_systemd(operation: str):
    assert {"service.crm", "drbd.crm", "hashell-services.7.md"} <= {name for name, _ in UNITS}
    for name, statement in UNITS:
        timeout = re.search(rf"op {operation} timeout=(\d+)s", statement)
        assert timeout is not None, f"{name}: {statement}"
        assert int(timeout[1]) > SYSTEMD_TIMEOUT_S, f"{name}: {statement}"
