"""The syntax of corosync.conf: `key: value` lines in nested sections."""

from __future__ import annotations

import msgspec

from hashell.migration.findings import Findings


class Value(msgspec.Struct, frozen=True):
    """A value with the place where it is written, `FILE:LINE`."""

    text: str
    where: str


class Section(msgspec.Struct):
    """A section with its values and inner sections. If a key is written twice, the last one counts."""

    name: str
    where: str
    values: dict[str, Value] = {}
    sections: list[Section] = []

    def get(self, key: str) -> str:
        """A value; empty if it is missing."""
        found = self.values.get(key)
        return found.text if found is not None else ""

    def at(self, key: str) -> str:
        """Where a value is written, or the section if it is missing."""
        found = self.values.get(key)
        return found.where if found is not None else self.where

    def is_on(self, key: str) -> bool:
        """Is a switch on?"""
        return self.get(key).lower() in ("1", "yes", "on", "true")

    def all(self, *path: str) -> list[Section]:
        """All sections at this path."""
        found = [self]
        for name in path:
            found = [inner for outer in found for inner in outer.sections if inner.name == name]
        return found

    def first(self, *path: str) -> Section:
        """The first section at this path; an empty one if there is none."""
        return next(iter(self.all(*path)), Section(path[-1], self.where))


def parse(text: str, name: str, findings: Findings) -> Section:
    """Read the text. A comment begins a line; behind a value, it would belong to the value."""
    top = Section("", name)
    open_sections = [top]
    for number, raw in enumerate(text.splitlines(), start=1):
        line, where = raw.strip(), f"{name}:{number}"
        if not line or line.startswith("#"):
            continue
        if line.endswith("{"):
            section = Section(line[:-1].strip(), where)
            open_sections[-1].sections.append(section)
            open_sections.append(section)
        elif line == "}":
            if len(open_sections) == 1:
                findings.error(where, "'}' closes no section")
                return top
            open_sections.pop()
        elif ":" in line:
            key, _, value = line.partition(":")
            open_sections[-1].values[key.strip()] = Value(_without_comment(value.strip(), where, findings), where)
        else:
            findings.error(where, f"'{line}' is neither KEY: VALUE nor the beginning or end of a section")
    if len(open_sections) > 1:
        findings.error(open_sections[-1].where, f"the section {open_sections[-1].name} has no end: '}}' is missing")
    return top


def _without_comment(value: str, where: str, findings: Findings) -> str:
    text, mark, comment = value.partition("#")
    if not mark or (text and not text[-1].isspace()):
        return value
    findings.notice(where, f"'#{comment}' is taken for a comment; corosync takes it for a part of the value")
    return text.strip()
