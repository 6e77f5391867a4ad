"""The command line of hashelld: `run`, `arbiter`, `keygen`, `check` and `unit`, with their messages and exit codes."""

from __future__ import annotations

import argparse
import errno
import gc
import os
import sys
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path
from typing import Final

import hashelld.linux_only  # noqa: F401 - ends the program on other systems
from hashelld import __version__
from hashelld.config import instances
from hashelld.config.file import DEFAULT_PATH, load, to_settings
from hashelld.config.problems import ConfigError, Problem
from hashelld.config.values import DaemonConfig, NodeEntry
from hashelld.core.effects import Level
from hashelld.core.settings import NOWAYOUT, SUPERVISOR
from hashelld.io.agents.sbd import SbdWatch
from hashelld.io.logs.logs import Form
from hashelld.io.peers import keys
from hashelld.io.peers.keys import KeyFileError
from hashelld.io.pinging import Pinger
from hashelld.io.systemd import config_exit_code, template_text, unit_text
from hashelld.io.watchdog import has_nowayout
from hashelld.model.duration import format_duration
from hashelld.model.wording import counted
from hashelld.utf8 import use_utf8


_DONE, _FAILED = 0, 1
_EPILOG: Final = "exit codes: 0 success, or the node left the cluster cleanly; 1 failure; 2 wrong usage"
_WRONG_PATH: Final = (errno.ENOENT, errno.EACCES, errno.EISDIR, errno.ENOTDIR, errno.ELOOP, errno.ENAMETOOLONG)
_FORMS: Final = tuple(form.value for form in Form)
_LEVELS: Final = tuple(level.value for level in Level)
_NOT_UTF8: Final = (
    "the locale is not UTF-8, so paths and passwords would be other bytes than on other nodes. "
    "Start hashelld with PYTHONUTF8=1, as the service does that 'hashelld unit' prints"
)


def entry() -> None:
    """The entry point of the program."""
    use_utf8()
    gc.freeze()  # The modules stay until the end, so searches for garbage can skip them.
    sys.exit(main(sys.argv[1:]))


def main(arguments: Sequence[str]) -> int:
    """Run a command and return its exit code."""
    options = _parser().parse_args(arguments)
    try:
        return _COMMANDS[options.command](options)
    except (ConfigError, KeyFileError) as failure:
        return _report(failure)


def _report(failure: Exception) -> int:
    for line in str(failure).splitlines():
        sys.stderr.write(f"hashelld: {line}\n")
    return config_exit_code(_FAILED) if _is_mistake(failure) else _FAILED


def _is_mistake(failure: Exception) -> bool:
    """Is a file wrong, so that somebody has to fix it? An error of the disk may pass by itself."""
    cause = failure.__cause__
    is_passing = isinstance(cause, OSError) and cause.errno not in _WRONG_PATH
    return isinstance(failure, ConfigError | KeyFileError) and not is_passing


def _run(options: argparse.Namespace) -> int:
    return _serve(load(options.config), options)


def _serve(config: DaemonConfig, options: argparse.Namespace, instance: str = "") -> int:
    if sys.getfilesystemencoding() != "utf-8":
        sys.stderr.write(f"hashelld: {_NOT_UTF8}\n")
        return config_exit_code(_FAILED)
    gc.disable()  # The daemon searches for garbage once, when it has loaded its code.
    from hashelld.io.daemon import CANNOT_START, run_node  # The other commands need little of the daemon.
    from hashelld.io.upgrade import UpgradeRefused

    gc.enable()
    try:
        return run_node(config, form=options.log, level=options.level, instance=instance)
    except CANNOT_START as failure:
        return _report(failure)
    except UpgradeRefused as failure:
        return config_exit_code(_report(failure))


def _arbiter(options: argparse.Namespace) -> int:
    """The same as `run`, but refuses to start unless the configuration makes this node an arbiter."""
    instance = options.instance or ""
    path = instances.config_path(instance) if instance else options.config
    config = load(path)
    if not config.own.is_arbiter:
        arbiter = config.founding.network_arbiter
        advice = f"{arbiter} is" if arbiter else "set arbiter = true in its [[nodes]] table, on every node"
        raise ConfigError(path, (Problem(0, f"this node, '{config.node}', is not an arbiter: {advice}"),))
    if instance and (shared := tuple(Problem(0, text) for text in instances.collisions(config, instance))):
        raise ConfigError(path, shared)
    return _serve(config, options, instance)


def _instance(name: str) -> str:
    if not instances.is_instance(name):
        raise argparse.ArgumentTypeError(f"{name!r} is not the name of an instance: {instances.NAME_RULE}")
    return name


def _keygen(options: argparse.Namespace) -> int:
    keys.generate(options.path)
    sys.stdout.write(f"{options.path}: key written; copy it to every node of the cluster, with mode 0600\n")
    return _DONE


def _with_kind(entry: NodeEntry) -> str:
    name: str = entry.name
    if entry.is_arbiter:
        name += " (arbiter)"
    if entry.is_remote:
        name += " (remote)"
    return name


def _check(options: argparse.Namespace) -> int:
    config = load(options.path)
    accepted = keys.load(config.keys)
    names = ", ".join(_with_kind(entry) for entry in config.nodes)
    key_count = counted(len(accepted), "key", "keys (the first one is active)")
    sys.stdout.write(f"{options.path}: valid; cluster {config.cluster_name}, nodes {names}, ")
    sys.stdout.write(f"this node {config.node}, {key_count}\n")
    sys.stdout.write(f"{_watchdog_summary(config)}\n")
    with closing(Pinger()) as pinger:
        if refusal := pinger.open_all(config.ping):
            sys.stdout.write(f"WARNING: {refusal}\n")
    return _DONE


def _unit(options: argparse.Namespace) -> int:
    python = Path(sys.executable).absolute()  # Do not resolve links: the interpreter of a virtual environment is one.
    beside = python.with_name("hashelld")
    program = (str(beside),) if os.access(beside, os.X_OK) else (str(python), "-P", "-m", "hashelld")
    config = str(Path(options.config).absolute())
    sys.stdout.write(template_text(program) if options.template else unit_text(program, config))
    return _DONE


def _watchdog_summary(config: DaemonConfig) -> str:
    """What stops this node if its daemon hangs, and what is missing for that."""
    found = config.watchdog
    if to_settings(config).needs_sbd:
        runs = "it runs" if SbdWatch().look(()).process else "it does not run now, and the node joins only when it does"
        return f"watchdog: sbd owns it; {runs}"
    if found is None:
        return "no watchdog: if the daemon hangs, or cannot stop its resources after losing quorum, they keep running"
    after_ms = to_settings(config).ended_ms or 0
    spans = (
        f"timeout {format_duration(found.timeout_ms)}; a lost node has stopped everything after {after_ms / 1000:g}s"
    )
    summary = f"watchdog: {found.mode}, {spans}"
    if found.mode == SUPERVISOR:
        return f"{summary}; it kills processes, but does not remove addresses, mounts or systemd units"
    if not os.access(found.device, os.W_OK):
        return f"{summary}; WARNING: cannot write to {found.device}: the daemon will exit when it joins the cluster"
    if has_nowayout(found.device):
        return f"{summary}; {found.device}; WARNING: {NOWAYOUT}"
    return f"{summary}; {found.device}"


_COMMANDS: Final = {"run": _run, "arbiter": _arbiter, "keygen": _keygen, "check": _check, "unit": _unit}


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="hashelld", description="The node daemon of a hashell cluster.", epilog=_EPILOG, allow_abbrev=False
    )
    parser.add_argument("--version", action="version", version=f"hashelld {__version__}")
    commands = parser.add_subparsers(dest="command", required=True, metavar="COMMAND")
    run_command = commands.add_parser(
        "run", help="run the daemon in the foreground; SIGTERM makes the node leave cleanly"
    )
    arbiter = commands.add_parser("arbiter", help="run the daemon on a host that only votes (arbiter = true)")
    which = arbiter.add_mutually_exclusive_group()
    for group in (run_command, which):
        group.add_argument("--config", default=DEFAULT_PATH, metavar="PATH", help="default: %(default)s")
    which.add_argument("--instance", type=_instance, metavar="NAME", help="one of several: /etc/hashell/NAME.toml")
    for command in (run_command, arbiter):
        command.add_argument("--log", choices=_FORMS, default=_FORMS[0], help="default: %(default)s")
        command.add_argument("--level", choices=_LEVELS, default="info", help="default: %(default)s")
    keygen = commands.add_parser("keygen", help="write a new cluster key that only its owner can read")
    keygen.add_argument("path", metavar="PATH", type=os.path.abspath)
    check = commands.add_parser("check", help="check a hashelld.toml and its cluster key")
    check.add_argument("path", metavar="PATH", nargs="?", default=DEFAULT_PATH)
    unit = commands.add_parser("unit", help="print a systemd service that runs this installation of hashelld")
    kind = unit.add_mutually_exclusive_group()
    kind.add_argument("--config", default=DEFAULT_PATH, metavar="PATH", help="default: %(default)s")
    kind.add_argument("--template", action="store_true", help="print hashelld@.service, for several arbiters")
    return parser
