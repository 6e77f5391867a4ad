"""What a new cluster needs to know of a machine: one script asks for all of it, and its answer is read here."""

from __future__ import annotations

import shlex
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import Final

import msgspec

from hashell.cluster.service import UNIT
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.script import Script
from hashelld.model.number import is_number


_FACTS: Final = Script.beside(__file__, "facts.sh")
_CONFIG_MARK: Final = "--- configuration"
_PROBE: Final = """\
PATH="$PATH":/usr/local/bin:/usr/sbin:/sbin:{beside}
echo "time=$(date +%s%3N)"
echo "user=$(id -u)"
echo "version=$(hashell --version 2>/dev/null)"
echo "systemd=$(command -v systemctl)"
echo "service=$(systemctl is-active {unit} 2>/dev/null)"
echo "listener=$(ss -Hlntup 'sport = :{port}' 2>/dev/null | head -n 1)"
for name in {names}; do getent hosts "$name" >/dev/null || echo "unknown=$name"; done
if firewall-cmd --state >/dev/null 2>&1; then
    firewall-cmd -q --query-port={port}/tcp && firewall-cmd -q --query-port={port}/udp || echo firewall=firewalld
elif ufw status 2>/dev/null | grep -q '^Status: active'; then
    ufw status | grep -q '^{port} ' || echo firewall=ufw
fi
echo "{mark}"
cat {config} 2>/dev/null || true
"""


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
    listener: str = ""
    """What uses the cluster's port, as `ss` shows it."""
    unknown: tuple[str, ...] = ()
    """Names of nodes for which the machine knows no address."""
    firewall: str = ""
    """The firewall that does not let the cluster's port through: firewalld or ufw."""
    rivals: tuple[str, ...] = ()
    """The services of other cluster managers that run."""
    config: str = ""
    """Its hashelld.toml."""


def facts_script(names: Iterable[str], port: int, config: Path, unit: str = UNIT) -> Script:
    """The script that tells the facts."""
    return _FACTS.given(names=list(names), port=port, config=config, unit=unit)


def facts_of(answer: Answer) -> Facts:
    """Read the answer of `facts_script`."""
    return Facts(
        time_ms=time_ms_in(answer.text("time")),
        user=answer.text("user"),
        no_root=answer.no_root,
        version=answer.text("version"),
        has_systemd=bool(answer.text("systemd")),
        is_running=answer.text("service") == "active",
        listener=answer.text("listener"),
        unknown=tuple(answer.texts("unknown")),
        firewall=answer.text("firewall"),
        rivals=tuple(answer.texts("rival")),
        config=answer.text("config"),
    )


def time_ms_in(printed: str) -> int:
    """Read the output of `date +%s.%N`. Not every date knows %N, and not all cut it to a width."""
    seconds, _, nanoseconds = printed.strip().partition(".")
    if not is_number(seconds):
        return 0
    return int(seconds) * 1000 + (int(nanoseconds) // 1_000_000 if is_number(nanoseconds) else 0)


def probe(names: Iterable[str], port: int, config: Path, unit: str = UNIT) -> str:
    """The command line that prints the facts."""
    return _PROBE.format(
        beside=shlex.quote(sys.executable.rpartition("/")[0]),
        unit=unit,
        port=port,
        names=" ".join(map(shlex.quote, names)),
        mark=_CONFIG_MARK,
        config=shlex.quote(str(config)),
    )


def read_facts(output: str) -> Facts:
    """Read the output of `probe`."""
    answers, _, config = output.partition(f"{_CONFIG_MARK}\n")
    pairs = [line.partition("=")[::2] for line in answers.splitlines()]
    found = dict(pairs)
    return Facts(
        time_ms=int(found["time"]) if found.get("time", "").isdecimal() else 0,
        user=found.get("user", ""),
        version=found.get("version", ""),
        has_systemd=bool(found.get("systemd")),
        is_running=found.get("service") == "active",
        listener=found.get("listener", ""),
        unknown=tuple(value for key, value in pairs if key == "unknown"),
        firewall=found.get("firewall", ""),
        config=config,
    )
