"""What the sectors of the quorum disk say to node a, which has the first place."""

from __future__ import annotations

import pytest

from hashelld.core.consensus.disk_sectors import Sectors
from hashelld.model.ids import Epoch, Version
from hashelld.wire.sector import Sector
from tests.core.node_rig import FIRST, SECOND, A, B, C


DC = Sector(node=B, counter=2, incarnation=FIRST, is_quorate_dc=True)
VERSION = Version(Epoch(3, A), 20)


def holding(*found: Sector | None) -> Sectors:
    sectors = Sectors(0)
    sectors.found = found
    return sectors


@pytest.mark.parametrize(
    ("found", "is_blank"),
    [
        pytest.param([Sector(), Sector(node=B, counter=7)], True, id="only nodes with empty stores have written"),
        pytest.param([], False, id="nothing was read"),
        pytest.param([Sector(), None], False, id="a sector is unreadable"),
        pytest.param([Sector(node=A, cluster="c"), Sector()], False, id="a sector names a cluster"),
        pytest.param([Sector(), Sector(node=B, vouched=VERSION)], False, id="a sector vouches for a version"),
    ],
)
def test_a_disk_is_blank_only_if_no_sector_can_hide_a_cluster(found: list[Sector | None], *, is_blank: bool) -> None:
    assert holding(*found).are_blank is is_blank


def test_only_unreadable_sectors_of_other_nodes_are_reported() -> None:
    assert (holding(None, DC).unreadable, holding(None, DC, None).unreadable) == (None, 2)


def test_only_the_promises_of_other_nodes_count() -> None:
    own, free = Sector(node=A, promised=Epoch(9, A)), Sector(promised=Epoch(8, C))
    assert holding(own, Sector(node=B, promised=Epoch(4, B)), Sector(node=C), free, None).promised() == 4


def test_the_own_vouched_version_counts_too_and_the_epoch_comes_before_the_serial() -> None:
    longer = Sector(node=B, vouched=Version(Epoch(2, B), 99))
    assert holding(Sector(node=A, vouched=VERSION), longer, None).newest_vouched() == VERSION


@pytest.mark.parametrize(
    ("before", "last_ms", "may_have_written", "has_written"),
    [
        pytest.param(DC, 1_000, False, False, id="its sector stands still"),
        pytest.param(Sector(node=B, counter=1, incarnation=FIRST), 1_000, True, True, id="its counter has changed"),
        pytest.param(Sector(node=B, counter=2, incarnation=SECOND), 1_000, True, True, id="its daemon has changed"),
        pytest.param(Sector(), 1_000, True, False, id="its sector is seen for the first time"),
        pytest.param(DC, None, True, False, id="rounds are missing"),
    ],
)
def test_in_doubt_a_dc_counts_as_alive_but_not_as_having_written(
    before: Sector, last_ms: int | None, *, may_have_written: bool, has_written: bool
) -> None:
    sectors = holding(Sector(), before)
    sectors.look(1_000, None)
    sectors.found = (Sector(), DC)
    sectors.look(2_000, last_ms)
    assert (sectors.has_dc_since(1_000), sectors.has_moved(B, FIRST, 999)) == (may_have_written, has_written)
    assert not sectors.has_moved(B, FIRST, 1_000)
    sectors.forget_moves()
    assert (sectors.has_moved(B, FIRST, 999), sectors.dc_moved_ms()) == (False, None)
