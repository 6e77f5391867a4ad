"""The shell says which options hashelld does not carry out: on hashelld only, and without refusing anything."""

from __future__ import annotations

import pytest

from hashell.configuration import own_options
from hashell.editing.checks.ignored import ignored_settings
from hashell.errors import Refused
from hashell.run import run_line
from hashell.session.session import Session
from hashelld.model.options import META_ATTRIBUTES, OWN_META_ATTRIBUTES
from tests.build import configuration
from tests.shell.conftest import Run
from tests.shell.memory import Pacemaker, Shell, TestPrograms


TOLD = "hashelld does not carry out startup-fencing=false"


def test_the_commit_and_verify_warn_on_hashelld() -> None:
    shell = Shell()
    (warning,) = shell.run("configure property startup-fencing=false").warnings
    assert TOLD in warning
    assert "node fence NODE --confirm" in warning
    assert shell.run("configure property batch-limit=5").warnings == ()
    assert any(TOLD in warning for warning in shell.run("configure verify").warnings)
    listed = {row[0]: row[3] for row in shell.run("configure property").rows}
    assert "hashelld does not carry this out" in listed["startup-fencing"]
    assert "hashelld" not in listed["batch-limit"]


def test_a_file_may_be_meant_for_pacemaker(run: Run) -> None:
    for words in (("property", "startup-fencing=false"), ("verify",), ("property",)):
        code, *printed = run("configure", *words)
        assert (code, "does not carry" in "".join(printed)) == (0, False)


@pytest.mark.parametrize(
    "text",
    [
        "property startup-fencing=yes cluster-recheck-interval=900 dc-deadtime=20000ms",
        "property have-watchdog=true dc-version=2.1.5 cluster-infrastructure=corosync last-lrm-refresh=1",
        "property startup-fencing=perhaps",
        "property night: rule date spec hours=0-5 batch-limit=2 stop-all-resources=true",
        "primitive power stonith:fence_ipmilan meta requires=nothing",
        "primitive web Dummy params remote-node=other meta requires=quorum op monitor interval=1h interval-origin=2:30",
    ],
)
def test_settings_that_ask_for_nothing_else_are_not_mentioned(text: str) -> None:
    assert ignored_settings(configuration(text)) == []


@pytest.mark.parametrize(
    ("text", "told"),
    [
        ("op_defaults record-pending=false", "record-pending=false: it always shows"),
        ("rsc_defaults requires=Nothing", "requires=Nothing: a node without quorum"),
        ("primitive web Dummy\ngroup all web meta requires=nothing", "all: hashelld does not carry out requires"),
        ("primitive web Dummy op monitor interval=1h interval-origin=noon", "interval-origin=noon: this is not a time"),
        ("property night: rule date spec hours=0-5 maintenance-mode=true", "apply the rule for maintenance-mode"),
        ("property night: rule date spec hours=0-5 fencing-enabled=false", "apply the rule for fencing-enabled"),
    ],
)
def test_each_place_of_a_setting_is_looked_at(text: str, told: str) -> None:
    (found,) = ignored_settings(configuration(text))
    assert found.is_warning
    assert told in found.message


OWN_OPTIONS = ("monitor-retries", "hold-lost-primary", "sync-standbys", "fence-hung-primary", "keep-trying")


@pytest.mark.parametrize("name", OWN_OPTIONS)
def test_pacemaker_is_said_to_ignore_our_own_options(name: str) -> None:
    (found,) = own_options.diagnostics(Session(Pacemaker()), configuration(f"rsc_defaults {name}=1"))
    assert f"Pacemaker ignores {name}" in found.message
    assert not own_options.diagnostics(Session(Pacemaker()), configuration(f"rsc_defaults {name}=0"))


def test_a_url_is_refused_on_pacemaker() -> None:
    with pytest.raises(Refused, match="leave out url="):
        run_line(
            Session(Pacemaker(), programs=TestPrograms()),
            "script run service id=x unit=y ip=192.0.2.9 url=http://localhost/",
        )


def test_the_attributes_that_pacemaker_ignores_exist() -> None:
    assert OWN_META_ATTRIBUTES.keys() <= {row.name for row in META_ATTRIBUTES}
