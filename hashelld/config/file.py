"""Reads hashelld.toml into a checked configuration, and derives the core's settings from it."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

from hashelld.cib.digest import digest
from hashelld.config.limits import CONFIG_BYTES_MAX
from hashelld.config.plugins import external_dir
from hashelld.config.problems import ConfigError, Problem
from hashelld.config.quorum_disk import marks, placed
from hashelld.config.reader import Reader
from hashelld.config.reading import content_of
from hashelld.config.tables import SYSTEM_STATE
from hashelld.config.toml import read_toml
from hashelld.config.values import DaemonConfig
from hashelld.core.settings import Settings
from hashelld.model.text import TOML, TextRefused, text_of


DEFAULT_PATH: Final = "/etc/hashell/hashelld.toml"


def load(path: str, uname: str | None = None) -> DaemonConfig:
    """Read and check a file. `ConfigError` lists every problem. `uname` replaces the host name."""
    try:
        data = content_of(path, CONFIG_BYTES_MAX, takes_pipe=True)
    except FileNotFoundError:
        problem = Problem(0, "no such file. Create a cluster: hashell cluster init. Try one first: hashell demo")
        raise ConfigError(path, (problem,)) from None
    except OSError as failure:
        raise ConfigError(path, (Problem(0, str(failure.strerror)),)) from failure
    try:
        text = text_of(data, TOML)
    except TextRefused as refused:
        raise ConfigError(path, (Problem(refused.line, refused.reason),)) from None
    return parse(text, path, os.uname().nodename if uname is None else uname)


def parse(text: str, path: str, uname: str) -> DaemonConfig:
    """Parse and check a text. Relative paths in it start at the file's directory."""
    try:
        document = read_toml(text)
    except TextRefused as refused:
        raise ConfigError(path, (Problem(refused.line, refused.reason),)) from None
    return Reader(text, path, uname).read(document)


def to_settings(config: DaemonConfig, uid: int | None = None) -> Settings:
    """The core's settings, for a daemon of this user (by default of the one that runs this process)."""
    limits = (config.keepalive_ms, config.warntime_ms, config.deadtime_ms, config.initdead_ms, config.restart_grace_ms)
    timings = (*limits, *(config.watchdog.timings if config.watchdog is not None else ()))
    names = tuple(entry.name for entry in config.nodes if not entry.is_remote)
    disk = placed(config.disk, names, config.node)
    return Settings(
        node=config.node,
        cluster_name=config.cluster_name,
        file_digest=digest((config.founding, timings, *marks(disk, names), *sorted(config.remotes))),
        disk=disk,
        timings_digest=digest(timings),
        founding=config.founding,
        remotes=config.remotes,
        keepalive_ms=config.keepalive_ms,
        warntime_ms=config.warntime_ms,
        deadtime_ms=config.deadtime_ms,
        initdead_ms=config.initdead_ms,
        restart_grace_ms=config.restart_grace_ms,
        takeover_delay_ms=config.takeover_delay_ms,
        watchdog=config.watchdog,
        needs_sbd=config.uses_sbd and not config.own.is_arbiter,
        ping=config.ping,
        ocf_root=config.ocf_root,
        own_ocf_root=str(Path(__file__).resolve().parents[1] / "agents" / "ocf"),
        external_dir=str(external_dir()),
        shims_dir=str(Path(config.state) / "shims"),
        state_dir=_agents_folder(config.state),
        environment=_agents_environment(config, os.geteuid() if uid is None else uid),
    )


def _agents_folder(state: str) -> str:
    """Where agents note what they run. A daemon with a state directory of its own does not share that with others."""
    return "" if state == SYSTEM_STATE else str(Path(state) / "run")


def _agents_environment(config: DaemonConfig, uid: int) -> dict[str, str]:
    """Without root, agents cannot write into /var/run, where many keep their pid files."""
    folder = _agents_folder(config.state)
    return ({"HA_VARRUN": folder} if folder and uid else {}) | config.environment
