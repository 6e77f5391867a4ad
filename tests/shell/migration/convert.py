"""Import a text as a user would, and read what comes of it."""

from __future__ import annotations

import tomllib
from pathlib import Path
from typing import cast

import msgspec

from hashell.language.lower import read_cib
from hashell.outcomes import Message
from hashelld.cib.diagnostic import errors
from hashelld.cib.document import Cib
from hashelld.cib.verify.configuration import verify
from hashelld.config.file import parse
from tests.shell.memory import Shell


class Made(msgspec.Struct, frozen=True):
    """The result of an import."""

    toml: dict
    cib: Cib
    notices: str
    text: str
    """The configuration as statements."""

    @property
    def words(self) -> str:
        """The same in one line."""
        return " ".join(self.text.replace("\\\n", " ").split())


def convert(folder: Path, kind: str, text: str, *words: str, own: str = "n1") -> Made:
    """Import the text, and check that hashelld and hashell accept what was written."""
    old, out = folder / "old.conf", folder / "out"
    old.write_text(text)
    said = Shell().run(" ".join(("cluster import", kind, str(old), *words, "--own", own, "--dir", str(out))))
    assert isinstance(said, Message)
    toml = (out / "hashelld.toml").read_text()
    parse(toml, str(out / "hashelld.toml"), own)
    crm = out / f"{kind}.crm"
    written = crm.read_text() if crm.exists() else ""
    cib, found = read_cib(written)
    assert not errors(found)
    assert not errors(verify(cib))
    return Made(
        tomllib.loads(toml),
        cib,
        "\n".join(dict.fromkeys((*said.warnings, *cast("tuple[str, ...]", said.data["notices"])))),
        written,
    )
