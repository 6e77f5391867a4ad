"""The limits of what is read: files, the output of programs, and the texts of other clusters."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

from hashell.client.daemon import DaemonSocket
from hashell.client.programs import LocalPrograms
from hashell.errors import Refused
from hashell.files import read_bytes
from hashell.migration.account import Account
from hashell.migration.keepalived.files import read_files
from hashelld.cib.rights.xpath import XPathRefused, parse_xpath
from hashelld.config.toml import read_toml
from hashelld.model.agents.metadata import MetadataRefused, parse_metadata
from hashelld.model.text import TextRefused
from tests.limits.trial import trial


def said_by(refusal: type[Exception], read: Callable[[str], object], text: str) -> str:
    try:
        read(text)
    except refusal as refused:
        return str(refused)
    return ""


@trial("hashelld.config.reading.BYTES_MAX", place="long.crm")
def file(amount: int, folder: Path) -> str:
    with (folder / "long.crm").open("wb") as written:
        written.truncate(amount)
    return said_by(Refused, read_bytes, str(folder / "long.crm"))


@trial("hashell.client.output.BYTES_MAX", place="head")
def output(amount: int, _folder: Path) -> str:
    ended = LocalPrograms().run(("head", "-c", str(amount), "/dev/zero"), timeout_s=600)
    return "" if len(ended.out) == amount else ended.err


@trial("hashelld.config.limits.TOML_DOTS_MAX", place="dots")
def toml_dots(amount: int, _folder: Path) -> str:
    return said_by(TextRefused, read_toml, f"a = '{'.' * amount}'\n")


@trial("hashelld.config.limits.TOML_HEADER_DOTS_MAX", place="table")
def toml_header_dots(amount: int, _folder: Path) -> str:
    return said_by(TextRefused, read_toml, f"[{'a.' * amount}a]\n")


@trial("hashelld.model.agents.metadata.METADATA_LENGTH_MAX", place="meta-data")
def metadata(amount: int, _folder: Path) -> str:
    return said_by(MetadataRefused, parse_metadata, "<resource-agent/>".ljust(amount))


@trial("hashelld.cib.rights.xpath.LENGTH_MAX", place="column")
def xpath_length(amount: int, _folder: Path) -> str:
    return said_by(XPathRefused, parse_xpath, "/cib".ljust(amount, "b"))


@trial("hashelld.cib.rights.xpath.NESTED_MAX", place="column")
def xpath_depth(amount: int, _folder: Path) -> str:
    return said_by(XPathRefused, parse_xpath, f"/cib[{'(' * amount}@a{')' * amount}]")


@trial("hashell.client.daemon.MESSAGE_BYTES_MAX", place="hashelld at")
def message(amount: int, folder: Path) -> str:
    """A message that is not too long gets as far as the decoder."""
    said = said_by(Refused, lambda _: DaemonSocket(str(folder)).decoded(bytes(amount)), "")
    return "" if "invalid answer" in said else said


def keepalived(text: str, folder: Path) -> str:
    (folder / "keepalived.conf").write_text(text)
    account = Account()
    read_files(("oak",), {"oak": str(folder / "keepalived.conf")}, account)
    return "\n".join(account.errors)


@trial("hashell.migration.account.DEPTH_MAX", place="keepalived.conf:33")
def blocks(amount: int, folder: Path) -> str:
    return keepalived("a {\n" * amount + "}\n" * amount, folder)


@trial("hashell.migration.keepalived.lines.DEPTH_MAX", place="16.conf:1")
def includes(amount: int, folder: Path) -> str:
    for level in range(1, amount + 1):
        (folder / f"{level}.conf").write_text(f"include {level + 1}.conf")
    return keepalived("include 1.conf", folder)


@trial("hashell.migration.keepalived.lines.LINES_MAX", place="keepalived.conf:1")
def lines(amount: int, folder: Path) -> str:
    return keepalived(f"~SEQ(A, {amount - 1})", folder)


@trial("hashell.migration.keepalived.lines.LENGTH_MAX", place="keepalived.conf:2")
def characters(amount: int, folder: Path) -> str:
    loop = f"~SEQ(A, 9) {'a' * (amount // 10 - 1000)}"
    return keepalived(f"{loop}\n{'b' * (amount - len(loop) - 9 * loop.count('a'))}", folder)


@trial("hashell.migration.keepalived.files.ALTERNATIVES_MAX", place="keepalived.conf:1")
def alternatives(amount: int, folder: Path) -> str:
    return keepalived(f"include {{{','.join(map(str, range(amount)))}}}.conf", folder)
