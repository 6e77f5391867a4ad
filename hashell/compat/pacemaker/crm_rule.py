"""`crm_rule`: whether the time of a rule has come, or is over."""

from __future__ import annotations

import time
from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.pacemaker.documents import xml_in
from hashell.compat.run import INVALID, NOT_FOUND, OK, USAGE, Answer, ToolFailed
from hashelld.agents.shims.declared import VERBOSE, WITH_H
from hashelld.agents.shims.options import Command, Known, Options
from hashelld.answers.cibadmin import chains_of
from hashelld.answers.results import is_xml, result_of
from hashelld.cib.xml.tree import Element, XmlRefused, read_tree
from hashelld.model.number import is_number
from hashelld.model.rule import DateSpan, DateTest
from hashelld.policy.dates import date_changes_ms, date_holds, parse_date


UNIMPLEMENTED, EXPIRED, NOT_YET, UNSATISFIED = 3, 110, 111, 113
OPTIONS: Final = Known(
    flags=WITH_H | {"check": "--check -c", "fancy": "--text-fancy"},
    valued={"rule": "--rule -r", "date": "--date -d", "text": "--xml-text -X", "format": "--output-as"},
    commands={"check": Command(("rule", "date", "text", "format"))},
    harmless=VERBOSE | {"fancy": "the lines are the same"},
    not_offered={"--output-to": "redirect the output"},
)
_SAID: Final = {
    OK: "is still in effect",
    EXPIRED: "is expired",
    NOT_YET: "has not yet taken effect",
    UNSATISFIED: "does not satisfy conditions",
}


def answer(cluster: Cluster, options: Options) -> Answer:
    """A line for each rule. The exit code is that of the last rule that is not in effect."""
    names, date = options.values("rule"), options.value("date")
    if not names:
        raise ToolFailed(USAGE, "--check requires use of --rule=")
    now_ms = time.time_ns() // 1_000_000 if date is None else parse_date(date)
    if now_ms is None:
        raise ToolFailed(USAGE, f"'{date}' is not a date: use ISO 8601, such as 2030-01-31")
    elements = [chain[-1] for chain in chains_of((_document(cluster, options),))]
    rules = {one.get("id"): one for one in elements if one.tag == "rule"}
    results = [(name, *_judged(rules.get(name), now_ms)) for name in names]
    code = next((code for _, code, _ in reversed(results) if code), OK)
    err = "".join(f"Could not determine whether rule {name} is in effect: {why}\n" for name, _, why in results if why)
    if is_xml(options):
        checks = [Element("rule-check", {"rule-id": name, "rc": str(found)}) for name, found, _ in results]
        return Answer(result_of("crm_rule", checks, code, err), code=code)
    return Answer("".join(f"Rule {name} {_SAID[found]}\n" for name, found, why in results if not why), err, code)


def _document(cluster: Cluster, options: Options) -> Element:
    text = options.value("text")
    try:
        return cluster.document() if text is None else read_tree(xml_in(text) if text == "-" else text)
    except XmlRefused as refusal:
        raise ToolFailed(INVALID, f"Couldn't parse input XML: {refusal}") from None


def _judged(rule: Element | None, now_ms: int) -> tuple[int, str]:
    """The exit code for a rule, and why it cannot be judged. Only its date counts, not its tests of attributes."""
    if rule is None:
        return NOT_FOUND, "Rule not found"
    dates = [chain[-1] for chain in chains_of((rule,)) if chain[-1].tag == "date_expression"]
    if len(dates) != 1:
        return (
            UNIMPLEMENTED,
            "Rule has more than one date expression" if dates else "Rule does not have a date expression",
        )
    (date,) = dates
    spans = {one.tag: DateSpan(fields=one.picked(one.attributes.keys() - {"id"})) for one in date.children}
    if "date_spec" in spans and "years" not in dict(spans["date_spec"].fields):
        return UNIMPLEMENTED, "a date_spec without years recurs indefinitely"
    test = DateTest(
        operation=date.get("operation") or "in_range",
        start=date.get("start"),
        end=date.get("end"),
        duration=spans.get("duration"),
        spec=spans.get("date_spec"),
    )
    if date_holds(test, now_ms):
        return OK, ""
    if test.spec is not None:
        return _by_years(dict(test.spec.fields)["years"], now_ms), ""
    return EXPIRED if date_changes_ms(test, now_ms) is None else NOT_YET, ""


def _by_years(years: str, now_ms: int) -> int:
    """The exit code for a date_spec that does not hold now. `years` is `2030`, or a range that may be open."""
    year = time.localtime(now_ms // 1000).tm_year
    first, last = years.split("-")[0], years.split("-")[-1]
    if is_number(first) and year < int(first):
        return NOT_YET
    return EXPIRED if is_number(last) and year > int(last) else UNSATISFIED
