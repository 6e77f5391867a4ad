"""The account of an import is true of every statement of every sample."""

from __future__ import annotations

import re
from pathlib import Path

import msgspec
import pytest

from hashell.migration.account import Fate
from hashell.migration.imported import Imported
from hashell.migration.sources import Order
from tests.shell.migration.changes import SAMPLES, UNKNOWN, Importer, Trial, without_resolver


@pytest.mark.release
@pytest.mark.parametrize("sample", sorted(SAMPLES.glob("*/*")), ids=lambda path: f"{path.parent.name}-{path.name}")
def test_a_changed_statement_changes_the_result_unless_the_account_says_why_not(sample: Path, tmp_path: Path) -> None:
    assert list(Trial(sample.parent.name, sample, tmp_path).complaints()) == []


def claiming(word: str, fate: Fate | None) -> Importer:
    """An importer whose account is wrong about one word: it has this fate, or no entry and no notice."""

    def importer(kind: str, order: Order) -> Imported:
        found = without_resolver(kind, order)
        wrong = [msgspec.structs.replace(line, fate=fate) for line in found.lines if line.word == word and fate]
        lines = (*(line for line in found.lines if line.word != word), *wrong)
        return msgspec.structs.replace(found, lines=lines, notices=tuple(n for n in found.notices if word not in n))

    return importer


def test_a_number_that_is_checked_and_then_dropped_is_found_out(tmp_path: Path) -> None:
    def importer(kind: str, order: Order) -> Imported:
        found = without_resolver(kind, order)
        return msgspec.structs.replace(found, configuration=re.sub(r" fall=\d+", "", found.configuration))

    trial = Trial("keepalived", SAMPLES / "keepalived" / "proxy-one-file", tmp_path, importer)
    assert list(trial.complaints()) == ["keepalived.conf:18: fall 3: it is marked as carried over, but changes nothing"]


@pytest.mark.parametrize(
    ("word", "fate", "complaint"),
    [
        ("version", Fate.CARRIED, "corosync.conf:2: version: 2: it is marked as carried over, but changes nothing"),
        ("version", None, "corosync.conf:2: version: 2: it is not in the account"),
        ("cluster_name", Fate.NO_EFFECT, "corosync.conf:3: cluster_name: web: it has an effect, but the account"),
        (UNKNOWN, None, "corosync.conf:1: something unknown is dropped in silence"),
    ],
)
def test_a_false_account_is_found_out(tmp_path: Path, word: str, fate: Fate | None, complaint: str) -> None:
    trial = Trial("corosync", SAMPLES / "corosync" / "pcs-pair", tmp_path, claiming(word, fate))
    assert next(trial.complaints()).startswith(complaint)
