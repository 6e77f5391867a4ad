"""The level `cib` of crmsh. Its shadows are CIB files, as those of `crm_shadow` are."""

from __future__ import annotations

from pathlib import PurePath
from typing import Final

from hashell.compat.crmsh.declared import Call, Reply
from hashell.compat.pacemaker import shadows
from hashell.compat.run import Answer
from hashell.configuration.files import from_xml
from hashell.errors import Refused
from hashell.files import read_file
from hashell.session.session import Session


LIVE: Final = "live"


def new(session: Session, call: Call) -> Reply:
    """Make a shadow, and work on it."""
    name = _free_name(session, call, call.names[0] if call.names else "")
    if call.keywords & {"empty", "--empty"}:
        shadows.make_empty(session, name)
    else:
        shadows.copy_cluster(session, name)
    return _created(session, name)


def imported(session: Session, call: Call) -> Reply:
    """Make a shadow of a CIB file with its status, and work on it. hashell's command takes the configure language."""
    path = call.names[0] if call.names else ""
    text = read_file(path) if path not in ("", "-") else ""
    if not text.lstrip().startswith("<"):
        return None
    from_xml(text, path)
    name = _free_name(session, call, call.names[1] if len(call.names) > 1 else PurePath(path).name)
    shadows.shadows_in(session).put_file(name, text)
    return _created(session, name)


def _free_name(session: Session, call: Call, name: str) -> str:
    if name in ("", LIVE):
        raise Refused(f"Give the shadow a name other than '{LIVE}': cib new NAME")
    if shadows.exists(session, name) and not (session.options.force or call.keywords & {"force", "--force"}):
        raise Refused(f"A shadow instance '{name}' already exists. To replace it, use crm -F.")
    session.check_shadow("")
    return name


def _created(session: Session, name: str) -> Answer:
    session.use_shadow(name)
    return Answer(err=f"INFO: {name} shadow CIB created\n")


def listed(session: Session, _call: Call) -> Reply:
    """The names, one on each line."""
    return Answer("".join(f"{name}\n" for name in session.shadow_names()))


def commit(session: Session, call: Call) -> Reply:
    """As in crmsh, only errors stand against the commit, and a procedure that it would cross."""
    session.options.is_force_given = session.options.force
    return ["cib", "commit", *call.names, "--force", "--yes"]


def reset(_session: Session, call: Call) -> Reply:
    """crmsh does not ask."""
    return ["cib", "reset", *call.names, "--yes"]


def delete(session: Session, call: Call) -> Reply:
    """The shadow in use stays: the following lines would change the cluster."""
    if not call.names:
        return None
    (name,) = call.names
    shadows.demand(session, name)
    if name == session.shadow:
        raise Refused(f"{name} shadow CIB is in use")
    shadows.shadows_in(session).remove(name)
    return Answer(err=f"INFO: {name} shadow CIB deleted\n")
