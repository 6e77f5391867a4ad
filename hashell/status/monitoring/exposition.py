"""Prometheus's text format for metrics."""

from __future__ import annotations

import math
from collections.abc import Iterable

import msgspec


Sample = tuple[dict[str, str], float]
"""Labels and value."""


class Metric(msgspec.Struct, frozen=True):
    """One metric with all its samples."""

    name: str
    help: str
    samples: tuple[Sample, ...]
    kind: str = "gauge"


def exposition(metrics: Iterable[Metric]) -> str:
    """The text; metrics without samples are left out."""
    lines: list[str] = []
    for metric in metrics:
        if metric.samples:
            lines += [f"# HELP {metric.name} {metric.help}", f"# TYPE {metric.name} {metric.kind}"]
            lines += [f"{metric.name}{_labels(labels)} {_value(value)}" for labels, value in _series(metric)]
    return "\n".join([*lines, ""])


def _series(metric: Metric) -> Iterable[Sample]:
    """Each set of labels once, as the format demands, with the highest value: a state counts if any instance is in it.

    Labels do not tell two instances of a clone on one node apart. For Prometheus, an empty label is a missing one.
    """
    found: dict[str, Sample] = {}
    for labels, value in metric.samples:
        key = _labels({name: text for name, text in labels.items() if text})
        if key not in found or value > found[key][1]:
            found[key] = labels, value
    return found.values()


def _labels(labels: dict[str, str]) -> str:
    pairs = ",".join(f'{name}="{_escaped(value)}"' for name, value in sorted(labels.items()))
    return f"{{{pairs}}}" if pairs else ""


def _escaped(text: str) -> str:
    return text.replace("\\", "\\\\").replace("\n", "\\n").replace('"', '\\"')


def _value(value: float) -> str:
    if math.isinf(value):
        return "+Inf" if value > 0 else "-Inf"
    return str(int(value)) if value == int(value) else repr(value)
