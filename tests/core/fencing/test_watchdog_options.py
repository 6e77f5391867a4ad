"""Options that concern watchdogs: their effect, and which values are refused or lead to a notice."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.language.lower import read_cib
from hashelld.cib.document import Cib
from hashelld.core.fencing.watchdog_options import remarks, watchdog_flaw
from hashelld.core.properties import self_fence_ms, unsafe_reasons
from hashelld.core.settings import Settings, Watchdog
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.log import Electorate


WATCHDOG = Watchdog(timeout_ms=5_000, stop_budget_ms=10_000)
ENDED_MS: Millis = 600 + 2 * 100 + 10_000 + 5_000 + 1_000


def cib(*properties: str, more: str = "") -> Cib:
    found, _ = read_cib(f"property {' '.join(properties)}\n{more}" if properties else more)
    return found


def settings(watchdog: Watchdog | None = WATCHDOG, takeover_ms: Millis | None = None) -> Settings:
    name = NodeId("a")
    return Settings(
        node=name,
        cluster_name="c",
        file_digest="f",
        founding=Electorate(votes={name: 1}),
        watchdog=watchdog,
        takeover_delay_ms=takeover_ms,
    )


@pytest.mark.parametrize(
    ("properties", "after_ms"),
    [
        ((), None),
        (("stonith-watchdog-timeout=0",), None),
        (("stonith-watchdog-timeout=9s",), None),
        (("stonith-watchdog-timeout=10s",), ENDED_MS),
        (("fencing-watchdog-timeout=10s",), ENDED_MS),
        (("stonith-watchdog-timeout=-1",), ENDED_MS),
        (("stonith-watchdog-timeout=60s",), 60_000),
        (("stonith-watchdog-timeout=60s", "stonith-enabled=false"), None),
    ],
)
def test_the_time_until_a_lost_node_counts_as_fenced(properties: tuple[str, ...], after_ms: Millis | None) -> None:
    """Never before its watchdog must have ended it, whatever the property says."""
    assert self_fence_ms(cib(*properties), settings()) == after_ms
    assert self_fence_ms(cib(*properties), settings(None)) is None


def test_the_takeover_waits_for_watchdogs() -> None:
    assert settings().takeover_ms == settings().ended_ms == ENDED_MS
    assert settings(None).takeover_ms == 6_000
    assert settings(takeover_ms=0).takeover_ms == 0


def test_waiting_for_watchdogs_is_safe_without_fencing_devices() -> None:
    off = cib("stonith-enabled=false")
    assert unsafe_reasons(off, two_node=False, settings=settings()) == ()
    assert len(unsafe_reasons(off, two_node=False, settings=settings(None))) == 1
    assert len(unsafe_reasons(off, two_node=False, settings=settings(takeover_ms=1_000))) == 1
    assert len(unsafe_reasons(off, two_node=True, settings=settings())) == 2
    freezing = cib("stonith-enabled=false", "no-quorum-policy=freeze")
    assert len(unsafe_reasons(freezing, two_node=False, settings=settings())) == 1


def test_a_timeout_below_twice_that_of_the_watchdog_is_refused() -> None:
    short = cib("stonith-watchdog-timeout=9s")
    for is_forced in (False, True):
        refused = watchdog_flaw(cib(), short, settings(), is_forced=is_forced)
        assert refused is not None
        assert refused.code == "invalid"
        assert "stonith-watchdog-timeout=9s is below twice the watchdog's timeout (5s)" in refused.text
    assert watchdog_flaw(short, short, settings(), is_forced=False) is None, "it was configured before"
    assert watchdog_flaw(cib(), cib("stonith-watchdog-timeout=10s"), settings(), is_forced=False) is None
    assert watchdog_flaw(cib(), cib("stonith-watchdog-timeout=-1"), settings(), is_forced=False) is None


def test_a_timeout_without_a_watchdog_has_to_be_forced() -> None:
    asked = cib("stonith-watchdog-timeout=10s")
    refused = watchdog_flaw(cib(), asked, settings(None), is_forced=False)
    assert refused is not None
    assert refused.code == "objection"
    assert watchdog_flaw(cib(), asked, settings(None), is_forced=True) is None


@pytest.mark.parametrize(
    ("properties", "watchdog", "expected"),
    [
        ((), None, ""),
        ((), WATCHDOG, ""),
        (("no-quorum-policy=suicide",), None, "no-quorum-policy=suicide only stops resources"),
        (("no-quorum-policy=fence",), None, "no-quorum-policy=fence only stops resources"),
        (("no-quorum-policy=suicide",), WATCHDOG, ""),
        (("stonith-watchdog-timeout=10s",), None, "has no effect: hashelld.toml has no [watchdog]"),
        (("stonith-watchdog-timeout=9s",), WATCHDOG, "it is below 10s, twice the timeout of [watchdog]"),
        (("stonith-watchdog-timeout=10s",), WATCHDOG, "fenced after 16.8s, which it may need to stop or be ended"),
        (("stonith-watchdog-timeout=60s",), WATCHDOG, ""),
        (("stonith-watchdog-timeout=-1",), WATCHDOG, ""),
        (
            ("stonith-watchdog-timeout=60s", "no-quorum-policy=freeze"),
            WATCHDOG,
            "with no-quorum-policy=freeze a node that is cut off keeps running",
        ),
    ],
)
def test_options_that_lead_to_a_notice(properties: tuple[str, ...], watchdog: Watchdog | None, expected: str) -> None:
    texts = list(remarks(cib(*properties), settings(watchdog), is_pair=False))
    assert len(texts) == bool(expected)
    assert expected in " ".join(texts)


def test_a_node_of_a_pair_cannot_rely_on_the_watchdog_of_the_other() -> None:
    texts = list(remarks(cib("stonith-watchdog-timeout=60s"), settings(), is_pair=True))
    assert len(texts) == 1
    assert "when two nodes lose each other" in texts[0]


def test_stop_timeouts_above_the_budget_lead_to_a_notice() -> None:
    slow = cib(more="primitive a Dummy op stop timeout=11s\nprimitive b Dummy op stop timeout=10s\nprimitive c Dummy\n")
    texts = list(remarks(slow, settings(), is_pair=False))
    assert len(texts) == 1
    assert texts[0].startswith("a may take longer to stop than stop_budget of [watchdog] (10s)")


@pytest.mark.parametrize(
    ("names", "policy", "named"),
    [("abc", "stop", ["a, b, c"]), ("abcd", "stop", ["a, b, c and others"]), ("a", "freeze", [])],
)
def test_up_to_three_slow_stops_are_named_if_the_policy_stops_them(names: str, policy: str, named: list[str]) -> None:
    slow = "".join(f"primitive {name} Dummy op stop timeout=11s\n" for name in names)
    quick = "primitive quick Dummy op start timeout=11s op stop on-fail=block\ngroup g quick"
    texts = remarks(cib(f"no-quorum-policy={policy}", more=slow + quick), settings(), is_pair=False)
    assert [text.partition(" may take longer")[0] for text in texts] == named


def test_the_notice_says_so_if_sbd_owns_the_watchdog() -> None:
    (text,) = remarks(cib("stonith-watchdog-timeout=10s"), replace(settings(None), needs_sbd=True), is_pair=False)
    assert text.endswith("only sbd uses the watchdog")
