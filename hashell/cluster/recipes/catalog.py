"""Find recipes by name: those of hashell, of this machine, and of the user. A name is never taken as a path."""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path
from typing import Final

from hashell.cluster.recipes.defaults import has_path
from hashell.cluster.recipes.recipe import Recipe, read_recipe
from hashell.errors import NoSuch, Refused
from hashell.files import read_file
from hashell.settings import settings_path
from hashelld.cib.diagnostic import suggest


OWN: Final = "hashell"
SUFFIX: Final = ".crm"
BUILT_IN: Final = f"{__file__.rpartition('/')[0]}/built_in"
FOLDER: Final = "/etc/hashell/scripts"
"""Recipes of this machine; those of the user are in `scripts`, beside the file of preferences."""


def origins(*, is_in_web: bool = False) -> dict[str, str]:
    """Every recipe by name, with where it comes from; the user's own go before the others.

    Users of the web page do not get the recipes of the account that serves it.
    """
    found: dict[str, str] = {}
    for folder in (BUILT_IN, FOLDER, "" if is_in_web else _own_folder()):
        try:
            names = sorted(one.name for one in Path(folder).iterdir()) if folder else []
        except OSError:
            continue
        for name in names:
            if name.endswith(SUFFIX):
                found[name.removesuffix(SUFFIX)] = OWN if folder == BUILT_IN else folder
    return found


def find_recipe(name: str, *, is_in_web: bool = False) -> Recipe:
    """The recipe with this name; raises `NoSuch`, or `Refused` if it is not valid."""
    known = origins(is_in_web=is_in_web)
    if name not in known:
        raise NoSuch(f"There is no recipe '{name}'. {suggest(name, known) or 'script list shows them.'}")
    return _read(name, known[name])


def web_recipes() -> dict[str, Recipe]:
    """The valid recipes that users of the web page may name, by name."""
    found = {}
    for name, origin in sorted(origins(is_in_web=True).items()):
        with suppress(Refused):
            found[name] = _read(name, origin)
    return found


def summary_of(name: str, origin: str) -> str:
    """What a recipe creates, or why it cannot be used: one bad file does not hide the others."""
    try:
        return _read(name, origin).summary
    except Refused as refused:
        return f"error: {refused}"


def _read(name: str, origin: str) -> Recipe:
    return read_recipe(name, read_file(f"{BUILT_IN if origin == OWN else origin}/{name}{SUFFIX}")).on(has_path)


def _own_folder() -> str:
    path = settings_path(os.environ)
    return "" if path is None else f"{path.rpartition('/')[0]}/scripts"
