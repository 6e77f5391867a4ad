"""A command line with --host or HASHELL_HOST: whether it runs on another host, and the run itself."""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Mapping, Sequence
from typing import Final

import msgspec

from hashell.api.host.console import Console, is_at_terminal, screen_here
from hashell.api.host.frames import Request
from hashell.api.host.link import Link, Manner, NotBegun, begun, go, names_of, prepared, request_for
from hashell.api.host.needs import Needs, add_call, add_script, needs_no_cluster, parsed
from hashell.client.demo_folder import demo_of
from hashell.client.variables import FILE, file_named, refuse_others, shadow_named
from hashell.errors import TimedOut, Usage
from hashell.files import name_of, read_bytes, text_from
from hashell.grammar.bind import Call, Target
from hashell.grammar.kinds import Use
from hashell.grammar.words import join
from hashell.settings import HOST
from hashell.views.progress import progress_here
from hashell.views.render import tell, warn
from hashelld.model.text import STATEMENTS


BOOT_LIMIT_S: Final = 1800.0
_PAUSE_S: Final = 7.0
"""Between the logins to a host that reboots. `ufw limit ssh` would shut out a faster pace, for as long as it lasts."""
_SOCKET: Final = "HASHELL_SOCKET"
_KEPT: Final = ("--json", "--yes")
"""The options that a command keeps when it goes on after a reboot."""


class Hosts(msgspec.Struct, frozen=True):
    """The hosts that a command line is for."""

    names: tuple[str, ...]
    is_named: bool
    """By --host, not by HASHELL_HOST."""
    variables: dict[str, str] = {}
    """They choose the cluster on the host."""


def hosts_for(values: Mapping[str, str], environment: Mapping[str, str]) -> Hosts | None:
    """The hosts that options (by their names in `VALUES`) or variables choose; None: this machine. Raises `Usage`.

    An option wins over a variable. If both variables are set, the socket is one on the host: a command that was meant
    for a test daemon here must not reach the cluster there.
    """
    if "host" in values:
        if "cib" in values or (not values.keys() & {"socket", "cluster", "shadow"} and file_named(environment)):
            what = "--cib" if "cib" in values else FILE
            raise Usage(f"{what} works on a file of this machine, and --host on another machine: use one of them.")
        return Hosts(names_of(values["host"]), is_named=True)
    hosts, socket = environment.get(HOST, ""), environment.get(_SOCKET, "")
    if not hosts or values.keys() & {"cib", "socket"} or (socket and demo_of(socket)):
        return None
    if not values.keys() & {"cluster", "shadow"} and file_named(environment):
        return None
    chosen = {name: environment[name] for name in (_SOCKET, "HASHELL_CLUSTER") if environment.get(name)}
    return Hosts(names_of(hosts), is_named=False, variables=chosen)


def run_there(hosts: Hosts, argv: Sequence[str], words: Sequence[str], values: Mapping[str, str]) -> int | None:
    """Run a command line, which ends in `words`, and return its exit code; None if it is for this machine after all."""
    options = argv[: len(argv) - len(words)]
    wanted = parsed(["help", *words] if {"--help", "-h"}.intersection(options) else words)
    if not hosts.is_named and needs_no_cluster(wanted, is_dry="--dry-run" in options):
        return None
    if words[:1] == ["pcs"]:
        refuse_others(os.environ)
    needs = _needs(wanted, values.get("file"), is_named=hosts.is_named)
    if "shadow" in values or shadow_named(os.environ):
        needs.only_first = needs.only_first or "a shadow"
    as_json = "--json" in argv
    manner = Manner(
        may_ask=True,
        shows_ssh=sys.stderr.isatty() and not as_json,
        tell=None if as_json else lambda text: warn((text,)),
    )
    request = request_for(argv, needs, screen_here(needs), hosts.variables)
    link = begun(hosts.names, request, needs, manner)
    if not needs.files and not isinstance(wanted, Call):
        tell(f"This prompt runs on {link.host}: files and programs are those of that machine.")
    while True:
        console = Console(link, needs, request.screen, as_json=as_json)
        code = console.run()
        if not console.goes_on:
            return code
        if not isinstance(wanted, Call):  # The rest of a script is lost, and so is the draft of a prompt.
            by_hand = _by_hand(link, console.goes_on)
            raise TimedOut(f"{link.host} reboots, which ends this shell. When it is back, continue with: {by_hand}")
        kept = [word for word in _KEPT if word in words and word not in console.goes_on]
        needs = Needs(changes=True, takes_keys=needs.takes_keys)
        request = request_for((*kept, *options, *console.goes_on), needs, screen_here(needs), hosts.variables)
        link = _after_boot(link, request, console.goes_on, manner)


def _needs(wanted: Call | Target | None, script: str | None, *, is_named: bool) -> Needs:
    needs = Needs()
    if isinstance(wanted, Call):
        add_call(needs, wanted, is_named=is_named)
    elif script is None and is_at_terminal():
        needs.changes = needs.takes_keys = True
    else:
        path = "-" if script is None else script
        needs.files.add((path, Use.READ))
        needs.contents[path] = read_bytes(path)
        text = text_from(needs.contents[path], path, STATEMENTS)
        add_script(needs, name_of(path), text, wanted.level if wanted else "", is_named=is_named)
    return needs


def _after_boot(old: Link, request: Request, words: Sequence[str], manner: Manner) -> Link:
    """Start the command on the host once it has booted. Until then, the system that is going down may still answer."""
    by_hand = _by_hand(old, words)
    ends = time.monotonic() + BOOT_LIMIT_S
    quiet = Manner(may_ask=manner.may_ask)
    progress = progress_here(as_json=manner.tell is None, shows_waits=True, logs_steps=True)
    try:
        with progress.waiting(f"waiting until {old.host} has rebooted"):
            while time.monotonic() < ends:
                time.sleep(_PAUSE_S)
                try:
                    link = prepared(old.host, request, quiet, is_last=False)
                except NotBegun:
                    continue
                if link.boot != old.boot:
                    return go(link)
                link.close()
    except KeyboardInterrupt:
        raise TimedOut(f"Interrupted while {old.host} reboots. When it is back, continue with: {by_hand}") from None
    raise TimedOut(f"{old.host} is not back after {BOOT_LIMIT_S / 60:g} min. When it is, continue with: {by_hand}")


def _by_hand(link: Link, words: Sequence[str]) -> str:
    return join(["hashell", "--host", link.host, *words])
