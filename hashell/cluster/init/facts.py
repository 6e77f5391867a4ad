"""What a new cluster needs to know of a machine: one script asks for all of it, and its answer is read here."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import Final

import msgspec

from hashell.cluster.config_files import KEY_NAME
from hashell.cluster.networks import LOOK_AT_NETWORKS, Networks, networks_in
from hashell.cluster.service import UNIT, Service
from hashell.cluster.ssh.answer import Answer, time_ms_in
from hashell.cluster.ssh.script import Script
from hashell.cluster.stores import IS_BUSY
from hashelld.model.addresses.hosts import is_address


_FACTS: Final = Script.beside(__file__, "facts.sh")
_BYTES_MIN: Final = 1 << 20
"""With less room, not even the files and an empty store can be written."""


class Facts(msgspec.Struct, frozen=True, kw_only=True):
    """The answers of one machine."""

    time_ms: int = 0
    user: str = ""
    no_root: str = ""
    """Why sudo did not make it root."""
    version: str = ""
    """The output of `hashell --version`; empty if hashell is missing."""
    has_systemd: bool = False
    is_running: bool = False
    """Does hashelld run?"""
    is_unsettled: bool = False
    """Is its service starting or ending? One that fails again and again always is."""
    is_busy: bool = False
    """Is there a daemon in any of these states, or one that systemd has not started?"""
    is_masked: bool = False
    host: str = ""
    unwritable: tuple[str, ...] = ()
    """The folders of hashelld that take no files."""
    listener: str = ""
    """What uses the cluster's port, as `ss` shows it."""
    unknown: tuple[str, ...] = ()
    """Names of nodes for which the machine knows no address."""
    rivals: tuple[str, ...] = ()
    """The services of other cluster managers that run."""
    config: str = ""
    """Its hashelld.toml."""
    keys: frozenset[str] = frozenset()
    """A digest of each key in its key file."""
    has_store: bool = False
    networks: Networks = Networks()


def facts_script(names: Iterable[str], port: int, config: Path, unit: str = UNIT, instance: str = "") -> Script:
    """The script that tells the facts. A node that is named by an address needs no line in /etc/hosts."""
    return (
        LOOK_AT_NETWORKS
        + IS_BUSY.given(unit=unit)
        + _FACTS.given(
            bytes_min=_BYTES_MIN,
            names=[name for name in names if not is_address(name)],
            port=port,
            config=config,
            unit=unit,
            key=Service(instance).own_file(KEY_NAME) if instance else config.with_name(KEY_NAME),
            state=Service(instance).state,
        )
    )


def facts_of(answer: Answer) -> Facts:
    """Read the answer of `facts_script`."""
    return Facts(
        time_ms=time_ms_in(answer.text("time")),
        user=answer.text("user"),
        no_root=answer.no_root,
        version=answer.text("version"),
        has_systemd=bool(answer.text("systemd")),
        is_running=answer.text("service") == "active",
        is_unsettled=answer.text("service") in ("activating", "deactivating", "reloading"),
        is_busy=answer.has("busy"),
        is_masked=answer.text("enabled").startswith("masked"),
        host=answer.text("host"),
        unwritable=tuple(answer.texts("unwritable")),
        listener=answer.text("listener"),
        unknown=tuple(answer.texts("unknown")),
        rivals=tuple(answer.texts("rival")),
        config=answer.text("config"),
        keys=frozenset(answer.texts("key")),
        has_store=answer.has("store"),
        networks=networks_in(answer.text("networks")),
    )
