"""A configuration with every kind of object, and access rights made from XPath rules."""

from __future__ import annotations

from pathlib import Path

from hashell.language.lower import read_cib
from hashelld.cib.rights.rules import Account, Rights, rights_of
from hashelld.cib.xml.read import read_xml


EVERYTHING = read_xml((Path(__file__).parents[1] / "everything.xml").read_text(encoding="utf-8"))


def rights_from(rules: list[tuple[str, str]]) -> Rights:
    text = " ".join(f"{right} xpath:{path}" for right, path in rules)
    granted, _ = read_cib(f"role r {text}\nacl_target anna r\n" if rules else "")
    return rights_of(granted, Account("anna"))
