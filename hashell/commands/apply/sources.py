"""The files of one `apply`, read as one text. Each diagnostic keeps the name of its file and its line there."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.configuration.checks import Origin
from hashell.configuration.files import is_xml
from hashell.errors import Refused, Usage
from hashell.files import name_of, names_in_folder, read_file
from hashell.language.parse import parse_text
from hashell.language.tree import Statement
from hashelld.cib.diagnostic import Diagnostic
from hashelld.cib.document import Object, Properties, key_of
from hashelld.config.reading import BYTES_MAX


SUFFIX: Final = ".crm"


class Sources(msgspec.Struct, frozen=True, kw_only=True):
    """What the paths of a command contain."""

    origin: Origin
    """The statements of all files; their lines are counted on from file to file."""
    found: tuple[Diagnostic, ...] = ()
    """What is wrong in the texts themselves."""
    xml: str = ""
    """The text of the only file, if that is XML."""
    empty: tuple[str, ...] = ()
    """The names of the paths that have no statement."""

    @property
    def objects(self) -> tuple[Object, ...]:
        """What the statements define."""
        return tuple(found for one in self.origin.statements for found in one.objects)


def read_sources(paths: Sequence[str]) -> Sources:
    """Read files, directories and (-) standard input. A file that is named twice counts once."""
    if paths.count("-") > 1:
        raise Usage("Standard input (-) can be read only once.")
    files = {path: _files_of(path) for path in paths}
    texts = _texts(dict.fromkeys(file for some in files.values() for file in some))
    name = " ".join(map(name_of, files))
    if xml := next((file for file, text in texts.items() if is_xml(text)), ""):
        if len(texts) > 1:
            advice = "Convert it: hashell --cib FILE configure show"
            raise Refused(f"{name_of(xml)} is XML, which cannot be applied together with other files. {advice}")
        return Sources(origin=Origin("", name=name_of(xml)), xml=texts[xml])
    parts: list[Origin] = []
    statements: list[Statement] = []
    found: list[Diagnostic] = []
    filled, lines = set[str](), 0
    for file, text in texts.items():
        parsed, wrong = parse_text(text)  # Each by itself: a backslash or a comment at its end must not reach the next.
        parts.append(Origin(text, name=name_of(file), lines_before=lines))
        statements += (_moved(one, lines) for one in parsed)
        found += (_lower_down(one, lines) for one in wrong)
        filled.update((file,) if parsed or wrong else ())
        lines += text.count("\n") + 1
    origin = Origin("", tuple(statements), name, parts=tuple(parts))
    twice = dict(_duplicates(origin))
    return Sources(
        origin=replace(origin, statements=tuple(one for at, one in enumerate(statements) if at not in twice)),
        found=(*found, *twice.values()),
        empty=tuple(name_of(path) for path, some in files.items() if filled.isdisjoint(some)),
    )


def is_folder(path: str) -> bool:
    """Does the path name a directory?"""
    return path != "-" and names_in_folder(path) is not None


def _files_of(path: str) -> tuple[str, ...]:
    """The path itself, or the files of a directory. Hidden ones are left out: editors keep their locks in such."""
    names = None if path == "-" else names_in_folder(path)
    if names is None:
        return (path,)
    meant = sorted(name for name in names if name.endswith(SUFFIX) and not name.startswith("."))
    if not meant:
        raise Refused(f"The directory {path} has no file *{SUFFIX}. Nothing was changed.", code="not-read", file=path)
    return tuple(f"{path.rstrip('/')}/{name}" for name in meant)


def _texts(files: dict[str, None]) -> dict[str, str]:
    texts, length = {}, 0
    for file in files:
        texts[file] = read_file(file)
        length += len(texts[file])
        if length > BYTES_MAX:
            name = name_of(file)
            raise Refused(f"With {name}, the files are longer than {BYTES_MAX} bytes.", code="not-read", file=name)
    return texts


def _moved(statement: Statement, lines: int) -> Statement:
    if not lines:
        return statement
    words = tuple(replace(word, line=word.line + lines) for word in statement.words)
    return Statement(words, statement.item, tuple(_lower_down(one, lines) for one in statement.doubts))


def _lower_down(found: Diagnostic, lines: int) -> Diagnostic:
    return replace(found, line=found.line + lines) if found.line else found


def _duplicates(origin: Origin) -> Iterator[tuple[int, Diagnostic]]:
    """The statements that define an object again, by their places. Properties and defaults add up instead."""
    first: dict[str, tuple[Statement, Object]] = {}
    for at, statement in enumerate(origin.statements):
        for item in statement.objects:
            earlier, other = first.setdefault(key_of(item), (statement, item))
            is_added = isinstance(item, Properties) and isinstance(other, Properties) and item.kind == other.kind
            if earlier is not statement and not is_added:
                part, line = origin.part_at(earlier.name.line)
                hint = f"the first definition is in {part.name}:{line}"
                found = statement.name.diagnostic("duplicate-id", f"'{item.id}' is defined twice", hint)
                yield at, replace(found, object=item.id)
