"""Open the session that the options and the environment ask for."""

from __future__ import annotations

import os
import sys

from msgspec.structs import replace

from hashell.api.cli.options import Arguments
from hashell.client.connect import FILE, BackEnd, choose, connect, keep_files_in_demo
from hashell.client.variables import FILE as CIB_FILE
from hashell.client.variables import SHADOW, file_named, refuse_others, shadow_named
from hashell.files import text_flaw, typed_line
from hashell.session.options import Options
from hashell.session.session import Session
from hashell.settings import settings_path
from hashell.views.redaction.streams import complain
from hashell.views.render import warn
from hashelld.model.text import LINES


def follow_variables(arguments: Arguments) -> bool:
    """CIB_shadow stands for --shadow, and CIB_file for --cib, unless options say what to work on. True if one does."""
    values, is_pcs = arguments.values, arguments.words[:1] == ["pcs"]
    if is_pcs:
        refuse_others(os.environ)
    if values.keys() & {"cib", "shadow"}:
        return False
    if shadow := shadow_named(os.environ):
        values["shadow"], told = shadow, f"{SHADOW} is set: this works on the shadow {shadow}"
    elif not values.keys() & {"socket", "cluster"} and (file := file_named(os.environ)):
        values["cib"], told = file, f"{CIB_FILE} is set: this works on the file {file}"
    else:
        return False
    if not (is_pcs or "complete" in values or "--json" in arguments.words or "json" in arguments.flags):
        warn((f"{told}, not on the cluster.",))
    return True


def back_end_of(arguments: Arguments) -> BackEnd:
    """The cluster or file that the command line is for."""
    values = arguments.values
    return choose(os.environ, cib=values.get("cib"), socket=values.get("socket"), cluster=values.get("cluster"))


def open_session(arguments: Arguments, back_end: BackEnd) -> Session:
    """A session whose client the caller has to close."""
    if (settings := settings_path(os.environ)) and (flaw := text_flaw(settings, LINES)):
        warn((f"Your preferences are not used. {flaw}",))
    keep_files_in_demo(os.environ, back_end)
    is_terminal = sys.stdout.isatty()
    given = dict.fromkeys(arguments.flags & {"json", "yes", "force", "wait", "dry_run", "shows_secrets"}, True)
    defaults = Options(shows_secrets=not is_terminal, wait=os.environ.get("HASHELL_WAIT") == "on")
    options = replace(defaults, **given)
    options.names_source = True
    options.asks_for_secrets = "shows_secrets" in given
    is_asked = sys.stdin.isatty() and is_terminal
    options.wait_ms = arguments.wait_ms or options.wait_ms
    options.width = min(os.get_terminal_size(sys.stdout.fileno()).columns or 80, 80) if is_terminal else 80
    client = connect(back_end, None if "complete" in arguments.values else warn)
    session = Session(client, options, ask_user=_ask_user if is_asked else None, shows_waits=True)
    session.file = back_end.path if back_end.kind == FILE else ""
    if is_asked or _concerns_shadows(arguments):
        _add_stores(session, arguments, back_end.identity)
    return session


def _concerns_shadows(arguments: Arguments) -> bool:
    if "complete" in arguments.values:
        return "shadow" in arguments.values or any(
            word in arguments.values["complete"] for word in ("cib ", "-c ", "--shadow")
        )
    return "shadow" in arguments.values or not arguments.words or "cib" in arguments.words[:2]


def _add_stores(session: Session, arguments: Arguments, cluster: str) -> None:
    """Set up shadows and, in an interactive shell, saved drafts."""
    from hashell.client.draft_files import draft_store_of
    from hashell.client.shadow import shadows_of

    session.shadows = shadows_of(os.environ, cluster)
    if session.is_interactive:
        session.draft_store = draft_store_of(os.environ, cluster)
    if "shadow" in arguments.values:
        session.use_shadow(arguments.values["shadow"])


def _ask_user(question: str) -> bool:
    complain(f"{question} [y/N] ")
    return typed_line().strip().lower() in ("y", "yes")
