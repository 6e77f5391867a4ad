"""Reads values for the policy engine: the cluster properties at one moment, and single attributes."""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.cib.document import PROPERTY
from hashelld.cib.properties import ClusterProperties, read_properties
from hashelld.cib.view import ClusterView
from hashelld.model.duration import parse_duration
from hashelld.model.option import parse_boolean
from hashelld.model.score import Score, parse_score
from hashelld.policy.attributes import Attributes


DEFAULT_TIMEOUT_MS: Final = 20_000
"""Pacemaker's default for an operation; `timeout` and `op_defaults` change it."""


def read_settings(attributes: Attributes, *, has_watchdog: bool | None = None) -> ClusterProperties:
    """The cluster properties, with rules evaluated. `has_watchdog` overrides what they say about watchdogs."""
    settings = read_properties(attributes.defaults(PROPERTY), attributes.new_names)
    return settings if has_watchdog is None else msgspec.structs.replace(settings, has_watchdog=has_watchdog)


def settings_of(view: ClusterView) -> ClusterProperties:
    """The cluster properties with which a plan for this view is made."""
    return read_settings(Attributes(view.cib, view.now_ms), has_watchdog=view.has_watchdog)


def truth(text: str | None, *, default: bool) -> bool:
    """A boolean as users write it; the default if it is missing or not a boolean."""
    parsed = None if text is None else parse_boolean(text)
    return default if parsed is None else parsed


def span_ms(text: str | None, *, default: int) -> int:
    """A duration as users write it; the default if it is missing or not a duration."""
    parsed = None if text is None else parse_duration(text)
    return default if parsed is None else parsed


def score_of(text: str | None, default: Score) -> Score:
    """A score as users write it; the default if it is missing or not a score."""
    parsed = None if text is None else parse_score(text)
    return default if parsed is None else parsed
