"""The meta attributes of clones."""

from __future__ import annotations

import pytest

from tests.sim.options.trial import DATABASE, WATCHED, Trial, outcomes


pytestmark = pytest.mark.gate


def cloned(setting: str) -> Trial:
    return Trial(f"primitive web Dummy\nclone webs web meta {setting}")


def instances(trial: Trial) -> list[str]:
    return sorted(name for node in trial.world.names for name in trial.agents(node).active())


@outcomes("meta", {"clone-max=3": 3, "clone-max=2": 2})
def test_clone_max(setting: str, expected: int) -> None:
    assert len(instances(cloned(setting))) == expected


@outcomes("meta", {"clone-node-max=1": 3, "clone-node-max=2": 5})
def test_clone_node_max(setting: str, expected: int) -> None:
    assert len(instances(cloned(f"clone-max=5 globally-unique=true {setting}"))) == expected


@outcomes("meta", {"globally-unique=false": ["web"] * 3, "globally-unique=true": ["web:0", "web:1", "web:2"]})
def test_globally_unique(setting: str, expected: list[str]) -> None:
    assert instances(cloned(setting)) == expected


@outcomes("meta", {"clone-min=0": [1, 1, 1], "clone-min=3": [0, 1, 0]})
def test_clone_min(setting: str, expected: list[int]) -> None:
    """Does what needs the clone run with two instances, with three, and with two again?"""
    needs = "primitive app Dummy\nlocation first app inf: n1\norder after Mandatory: webs app"
    trial = Trial(f"node n3 attributes standby=on\nprimitive web Dummy\nclone webs web meta {setting}\n{needs}")
    found = [len(trial.places("app").split())]
    for standby in ("off", "on"):
        trial.configure(f"node n3 attributes standby={standby}")
        found.append(len(trial.places("app").split()))
    assert found == expected


@outcomes("meta", {"notify=false": [], "notify=true": ["pre stop", "post stop"]})
def test_notify(setting: str, expected: list[str]) -> None:
    trial = cloned(setting)
    told = trial.agents("n1").notified
    told.clear()
    trial.configure("node n3 attributes standby=on")
    prefix = "OCF_RESKEY_CRM_meta_notify"
    assert [f"{one[f'{prefix}_type']} {one[f'{prefix}_operation']}" for one in told] == expected


@outcomes("meta", {"interleave=false": ["n1", "n2", "n3"], "interleave=true": ["n3"]})
def test_interleave(setting: str, expected: list[str]) -> None:
    """Where the second clone stops when the first one fails on one node."""
    both = f"primitive disk Dummy {WATCHED}\nclone disks disk\nprimitive web Dummy\nclone webs web meta {setting}"
    trial = Trial(f"{both}\norder after Mandatory: disks webs")
    trial.crash("disk", "n3")
    assert sorted(call.node for call in trial.called("stop") if call.resource == "web") == expected
    assert trial.places("web") == "n1 n2 n3"


@outcomes(
    "meta",
    {
        "promotable=false": 0,
        "promotable=true": 1,
        "promotable=true promoted-max=2": 2,
        "promotable=true master-max=2": 2,
        "promotable=true target-role=Promoted": 1,
        "promotable=true target-role=Master": 1,
        "promotable=true target-role=Unpromoted": 0,
        "promotable=true target-role=Slave": 0,
    },
)
def test_how_many_instances_are_promoted(setting: str, expected: int) -> None:
    trial = Trial()
    trial.world.promoted_max["db"] = expected
    trial.configure(f"{DATABASE}\nclone dbs db meta {setting}")
    assert (len(instances(trial)), len(trial.promoted())) == (3, expected)


@outcomes("meta", {"promoted-node-max=1": 3, "promoted-node-max=2": 6, "master-node-max=2": 6})
def test_promoted_node_max(setting: str, expected: int) -> None:
    copies = "globally-unique=true clone-max=6 clone-node-max=2 promotable=true promoted-max=6"
    assert len(Trial(f"{DATABASE}\nclone dbs db meta {copies} {setting}").promoted()) == expected
