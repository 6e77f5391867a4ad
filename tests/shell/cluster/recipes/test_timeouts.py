"""What users copy gives a unit as much time as systemd does. A stop that times out gets the node fenced."""

from __future__ import annotations

import re

from tests.labs.loopback import ROOT


FILES = (*sorted(ROOT.glob("hashell/cluster/recipes/built_in/*.crm")), *sorted(ROOT.glob("man/**/*.md")))
UNITS = [
    (file.name, statement)
    for file in FILES
    for statement in re.findall(r"^primitive \S+ '?systemd:(?:\\\n|.)*", file.read_text(encoding="utf-8"), re.MULTILINE)
]


def test_no_example_cuts_the_time_of_a_unit_short():
    assert {"service.crm", "drbd.crm", "hashell-services.7.md"} <= {name for name, _ in UNITS}
    assert [name for name, statement in UNITS if re.search("op (start|stop) timeout", statement)] == []


def test_recipes_write_timeouts_for_clusters_that_do_not_follow_the_unit():
    recipes = [(name, statement) for name, statement in UNITS if name.endswith(".crm")]
    assert [name for name, statement in recipes if "{cluster.unit-timeouts}" not in statement] == []
