"""Brings the secrets of this node to another machine, or says how to.

A machine gets them before its daemon starts. Without them, its probes and stops would fail, and it would be fenced.
"""

from __future__ import annotations

import os
import shlex
from collections.abc import Collection, Mapping
from contextlib import suppress
from functools import reduce
from pathlib import Path
from typing import Final

from hashell.client.secret_files import read_secret, secret_flaw
from hashell.cluster import config_files
from hashell.cluster.config_files import DEFAULT_DIR, Token
from hashell.cluster.ssh.runner import Runner
from hashell.cluster.ssh.script import Script
from hashell.configuration.secret_references import references
from hashell.errors import Refused
from hashell.files import make_folder, names_in_folder
from hashelld.cib.document import Cib
from hashelld.cib.resources import containers_of, fencing_devices, template_of
from hashelld.model.resource import Primitive
from hashelld.model.secrecy.references import SECRETS_DIR, SecretRefused, path_of
from hashelld.model.wording import by_count, listed


_WRITE: Final = Script.beside(__file__, "secret.sh")


def secrets_folder(toml: str, folder: Path = Path(DEFAULT_DIR)) -> str:
    """Where a daemon looks for secrets, if it has this hashelld.toml in `folder`."""
    agents = config_files.tables_in(toml).get("agents")
    named = agents.get("secrets") if isinstance(agents, dict) else None
    return os.path.normpath(folder / named) if isinstance(named, str) else SECRETS_DIR


def secrets_in(folder: str) -> dict[str, str]:
    """The secrets in a folder of this machine, by their names. Files that the daemon would refuse are left out."""
    if not os.access(folder, os.R_OK):
        return {}
    found: dict[str, str] = {}
    for name in sorted(names_in_folder(folder) or ()):
        with suppress(SecretRefused, PermissionError):
            found[name] = read_secret(name, folder)
    return found


def secrets_of_devices(cib: Cib) -> frozenset[str]:
    """The names of the secrets that fencing devices use. An arbiter may have to fence, and needs no others."""
    items = [cib.find(name) for device in fencing_devices(cib) for name in (device, *containers_of(cib, device))]
    templates = [template_of(cib, item) for item in items if isinstance(item, Primitive)]
    return frozenset(one.name for one in references(filter(None, (*items, *templates))))


def send_secrets(runner: Runner, way: str, folder: str, secrets: Mapping[str, str], *, replaces: bool) -> list[str]:
    """Write secrets into a folder of another machine. Returns the names of those that were written; else `Refused`."""
    writes = (_WRITE.given(path=f"{folder}/{name}", value=value, replaces=replaces) for name, value in secrets.items())
    answer = runner.run(way, reduce(Script.__add__, writes))
    if answer.code != 0:
        raise Refused(answer.error)
    return [path.rpartition("/")[2] for path in answer.texts("changed")]


def missing_secrets(token: Token, node: str, folder: str) -> tuple[list[str], tuple[str, ...]]:
    """The secrets that a token names and this machine lacks, and a warning with the commands that bring them.

    Their folder is made, because those commands make none.
    """
    missing = [name for name in token.secrets if _is_name(name) and secret_flaw(name, folder)]
    if not missing:
        return [], ()
    with suppress(Refused):  # The copy says what is wrong.
        make_folder(folder, 0o700)
    return missing, (_advice(token.toml, node, folder, missing),)


def _is_name(name: str) -> bool:
    with suppress(SecretRefused):
        return bool(path_of("", name))
    return False


def _advice(toml: str, node: str, folder: str, missing: Collection[str]) -> str:
    source, address = secrets_folder(toml), next(iter(config_files.addresses_in(toml)[node]), node)
    lacks = f"{node} lacks the {by_count(len(missing), 'secret')} {listed(missing)}."
    if config_files.command_of(toml, node) == "arbiter":
        lacks += " An arbiter needs only those of fencing devices."
    if source != folder:
        return f"{lacks} Before you start it, copy each from {source} of a node to {folder} here, with mode 0600."
    lines = (f"hashell cluster copy {shlex.join((f'{source}/{name}', address))}" for name in missing)
    return "\n  ".join((f"{lacks} Before you start it, run this on a node of the cluster:", *lines))
