"""The files conf/OCF/TYPE/INSTANCE, which have the parameters of the OCF agents in haresources."""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping
from pathlib import PurePath
from typing import Final

import msgspec

from hashell.migration.account import Account, Entry


FOLDER: Final = "conf/OCF"
PREFIX: Final = "OCF_RESKEY_"
PROVIDER: Final = "OCF_RESOURCE_PROVIDER"
_ASSIGNMENT: Final = re.compile(r"(\w+)=(.*)", re.DOTALL)


class Instance(msgspec.Struct, frozen=True):
    """The parameters of a resource, and the provider of its agent if the file names one."""

    params: dict[str, str]
    provider: str
    entry: Entry
    """That of the file."""
    settings: tuple[Entry, ...]
    """The entries of the parameters and the provider."""


def path_of(agent_type: str, instance: str) -> str:
    """Where the file is, relative to the folder of ha.cf."""
    return f"{FOLDER}/{agent_type}/{instance}"


def read_instances(files: Mapping[str, str], account: Account) -> dict[str, Instance]:
    """The files by their paths. Only plain `NAME=VALUE` lines count; other variables are not parameters."""
    return {path: _read(text, account.enter(PurePath(path).name, f"{path}:1"), path) for path, text in files.items()}


def _read(text: str, file: Entry, path: str) -> Instance:
    found: dict[str, tuple[str, Entry]] = {}
    for number, line in enumerate(text.splitlines(), start=1):
        try:
            words = [word for word in shlex.split(line, comments=True) if word != "export"]
        except ValueError:
            words = ["a quote without an end"]
        assignments = [match for word in words if (match := _ASSIGNMENT.match(word))]
        if len(assignments) < len(words) and not line.lstrip().startswith("export"):
            file.enter("command", f"{path}:{number}")
        for name, value in (match.groups() for match in assignments):
            if name in found:
                found[name][1].ignore("a later line replaces it")
            found[name] = value, file.enter(name, f"{path}:{number}")
    params = {name.removeprefix(PREFIX): value for name, (value, _) in found.items() if name.startswith(PREFIX)}
    used = tuple(entry for name, (_, entry) in found.items() if name.startswith(PREFIX) or name == PROVIDER)
    return Instance(params, found[PROVIDER][0] if PROVIDER in found else "", file, used)
