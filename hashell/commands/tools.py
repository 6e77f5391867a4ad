"""`tools`: programs with the names of other clusters' commands."""

from __future__ import annotations

import os
import sys
from pathlib import Path
from typing import Annotated, Final

import hashell
from hashell.compat.install import Place, path_advice, place_of, remove, write
from hashell.compat.programs import PROGRAMS, Program, script_of
from hashell.errors import Refused
from hashell.grammar.kinds import Use, choice, flag, path
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome, Table
from hashell.session.session import Session
from hashell.settings import SOCKET_DEFAULT, read
from hashelld.agents.shims.scripts import Installed
from hashelld.model.wording import counted


Directory = Annotated[str, path("a directory", Use.NODE)]
Name = Annotated[str, choice(*(f"{one.name}:{one.summary}" for one in PROGRAMS))]
OnlyTell = Annotated[bool, flag("only show what would change")]
_BY_NAME: Final = {one.name: one for one in PROGRAMS}


@command(
    "tools",
    "install",
    examples=(
        "tools install /usr/local/sbin",
        "tools install ~/bin clustat clusvcadm",
    ),
    changes=True,
)
def tools_install(session: Session, directory: Directory, *programs: Name, dry_run: OnlyTell = False) -> Outcome:
    """Install compatibility commands, such as crm_mon.

    By default, all programs that `tools list` shows are written to the directory. They act on this cluster and use the
    output format of the originals. See hashell-pacemaker(7).

    On a Pacemaker cluster, Pacemaker's own commands are skipped. A file that hashell did not write is kept, and the
    exit code is then 1.
    """
    wanted, where = _chosen(session, programs), _folder(directory)
    scripts = _scripts(session, wanted)
    places = {name: place_of(where / name, script) for name, script in scripts.items()}
    kept = tuple(name for name, place in places.items() if place is Place.FOREIGN)
    new = tuple(name for name, place in places.items() if place in (Place.FREE, Place.OLD))
    installed = tuple(name for name in scripts if name not in kept)
    if new:  # A dry run writes no file, but tells if it could not.
        write(where, {name: scripts[name] for name in new})
    lines = [_summary("Would write" if dry_run else "Wrote", new, f"into {where}")]
    if not new and installed:
        lines = [f"{where} is up to date: {counted(len(installed), 'program')}."]
    if kept:
        lines.append(f"Kept what hashell did not write: {', '.join(kept)}.")
    if not programs and (left_out := [one.name for one in PROGRAMS if one.name not in scripts]):
        lines.append(f"Left out, because this machine's Pacemaker has its own: {', '.join(left_out)}.")
    advice = path_advice(where, installed, os.environ.get("PATH", "")) if installed else ""
    return Message(
        text="\n".join((*lines, advice)).rstrip(),
        data={"folder": str(where), "written": list(new), "kept": list(kept), "advice": advice, "dry_run": dry_run},
        is_bad=bool(kept),
    )


@command("tools", "list", aliases=("show",), examples=("tools list", "tools list /usr/local/sbin"))
def tools_list(session: Session, directory: Directory | None = None) -> Outcome:
    """List the programs that can be installed.

    With a directory, it also shows whether they are installed there.
    """
    offered = _chosen(session, ())
    if directory is None:
        rows = tuple((one.name, one.origin, one.summary) for one in offered)
        return Table(columns=("program", "of", "summary"), rows=rows)
    scripts, where = _scripts(session, offered), _folder(directory)
    states = {name: place_of(where / name, script).value for name, script in scripts.items()}
    found = tuple((one.name, one.origin, states[one.name], one.summary) for one in offered)
    return Table(title=str(where), columns=("program", "of", "state", "summary"), rows=found)


@command("tools", "remove", aliases=("uninstall",), destroys=True, examples=("tools remove /usr/local/sbin",))
def tools_remove(session: Session, directory: Directory, *programs: Name, dry_run: OnlyTell = False) -> Outcome:
    """Remove the installed programs from a directory.

    Only files written by `tools install` are removed.
    """
    del session
    wanted, where = programs or tuple(_BY_NAME), _folder(directory)
    ours = tuple(name for name in wanted if place_of(where / name, "") is Place.OLD)
    if not dry_run:
        remove(where, ours)
    text = _summary("Would remove" if dry_run else "Removed", ours, f"from {where}")
    return Message(text=text, data={"folder": str(where), "removed": list(ours), "dry_run": dry_run})


def _chosen(session: Session, names: tuple[str, ...]) -> tuple[Program, ...]:
    """The programs with these names, or all that make sense on this cluster."""
    has_pacemaker = session.client.software == "Pacemaker"
    own = [name for name in names if has_pacemaker and _BY_NAME[name].is_of_pacemaker]
    if own:
        raise Refused(f"This is a Pacemaker cluster: use its own {', '.join(own)}.")
    if names:
        return tuple(_BY_NAME[name] for name in dict.fromkeys(names))
    return tuple(one for one in PROGRAMS if not (has_pacemaker and one.is_of_pacemaker))


def _folder(text: str) -> Path:
    return Path(os.path.abspath(Path(text).expanduser()))  # noqa: PTH100 - links stay as they are written


def _scripts(session: Session, programs: tuple[Program, ...]) -> dict[str, str]:
    installed = Installed(sys.executable, str(Path(hashell.__file__).parents[1]))
    socket = str(Path(session.client.socket or read(os.environ).socket).absolute())
    return {one.name: script_of(one, installed, socket, SOCKET_DEFAULT) for one in programs}


def _summary(done: str, names: tuple[str, ...], where: str) -> str:
    what = counted(len(names), "program") if names else "nothing"
    return f"{done} {what} {where}{': ' if names else ''}{', '.join(names)}."
