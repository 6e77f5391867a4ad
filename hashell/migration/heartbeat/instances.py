"""The files conf/OCF/TYPE/INSTANCE, which have the parameters of the OCF agents in haresources."""

from __future__ import annotations

import shlex
from collections.abc import Mapping
from typing import Final

import msgspec


FOLDER: Final = "conf/OCF"
PREFIX: Final = "OCF_RESKEY_"
PROVIDER: Final = "OCF_RESOURCE_PROVIDER"


class Instance(msgspec.Struct, frozen=True):
    """The parameters of a resource, and the provider of its agent if the file names one."""

    params: dict[str, str]
    provider: str = ""


def path_of(agent_type: str, instance: str) -> str:
    """Where the file is, relative to the folder of ha.cf."""
    return f"{FOLDER}/{agent_type}/{instance}"


def read_instances(files: Mapping[str, str]) -> dict[str, Instance]:
    """The files by their paths. Only plain `NAME=VALUE` lines count; other variables are not parameters."""
    return {path: _read(text) for path, text in files.items()}


def _read(text: str) -> Instance:
    found: dict[str, str] = {}
    for line in text.splitlines():
        try:
            words = shlex.split(line, comments=True)
        except ValueError:
            continue
        for word in words:
            name, equals, value = word.partition("=")
            if equals:
                found[name] = value
    params = {name.removeprefix(PREFIX): value for name, value in found.items() if name.startswith(PREFIX)}
    return Instance(params, found.get(PROVIDER, ""))
