"""The user's preferences, from environment variables and a settings file, with defaults."""

from __future__ import annotations

import os
from collections.abc import Mapping, MutableMapping
from typing import Final

import msgspec

from hashell.errors import Refused, Usage
from hashell.files import Writing, make_folder, text_flaw, write_file
from hashelld.config.reading import content_of
from hashelld.model.text import LINES, TextRefused, text_of


SOCKET_DEFAULT = "/run/hashell/hashelld.sock"
DEMO_FOLDER: Final = "HASHELL_DEMO_FOLDER"
"""The shell sets this variable for itself while it talks to a demo."""
HOST: Final = "HASHELL_HOST"
AS_CRM: Final = "--as-crm"
"""With this first argument, `crm` starts the prompt."""
SERVE: Final = "--serve-host"
"""How --host calls the program on the other machine."""
CHECK_NODE: Final = "--check-node"
"""How `cluster readiness --deep` calls the program on each node."""
PAGER_DEFAULT: Final = "less -RFX"
AUTO: Final = "auto"
HASHELLD: Final = "hashelld"
PACEMAKER: Final = "pacemaker"
CLUSTERS: Final = (HASHELLD, PACEMAKER)
THEMES: Final = ("default", "colourblind")


class Settings(msgspec.Struct, kw_only=True):
    """The settings from the environment; `read` creates them."""

    socket: str
    editing_mode: str
    editor: str
    history: str | None
    is_plain: bool
    has_colour: bool = True
    theme: str = "default"
    pager: str = PAGER_DEFAULT
    cluster: str = AUTO


def read(environment: Mapping[str, str]) -> Settings:
    """Read the settings from an environment.

    HASHELL_SOCKET (socket of the daemon), HASHELL_CLUSTER (hashelld, pacemaker or auto), HASHELL_EDITING (emacs or vi),
    HASHELL_THEME (default or colourblind), HASHELL_PAGER or PAGER (empty: no pager), VISUAL or EDITOR, XDG_STATE_HOME
    (where the history is saved), NO_COLOR (no colours) and TERM=dumb (no colours, no menus, no cursor movement).
    """
    is_plain = environment.get("TERM", "dumb") in ("dumb", "")
    return Settings(
        socket=environment.get("HASHELL_SOCKET") or SOCKET_DEFAULT,
        editing_mode=_one_of(environment, "HASHELL_EDITING", ("emacs", "vi")),
        editor=environment.get("VISUAL") or environment.get("EDITOR") or "vi",
        history=_history(environment),
        is_plain=is_plain,
        has_colour=not is_plain and not environment.get("NO_COLOR"),
        theme=_one_of(environment, "HASHELL_THEME", THEMES),
        pager=environment.get("HASHELL_PAGER", environment.get("PAGER", PAGER_DEFAULT)),
        cluster=_one_of(environment, "HASHELL_CLUSTER", (AUTO, *CLUSTERS)),
    )


def _one_of(environment: Mapping[str, str], name: str, known: tuple[str, ...]) -> str:
    """The value of a variable; by default, the first of `known`."""
    value = environment.get(name, "").lower() or known[0]
    if value not in known:
        raise Usage(f"{name} is '{value}', expected {' or '.join(known)}")
    return value


def _history(environment: Mapping[str, str]) -> str | None:
    state = own_folder(environment, "XDG_STATE_HOME", ".local/state")
    return f"{state}/history" if state else None


def own_folder(environment: Mapping[str, str], variable: str, below_home: str) -> str | None:
    """Where the shell keeps files of one kind, such as XDG_STATE_HOME; None if the user has no home directory."""
    if demo := environment.get(DEMO_FOLDER):
        return f"{demo}/shell"
    home = environment.get("HOME")
    base = environment.get(variable) or (f"{home}/{below_home}" if home else None)
    return f"{base}/hashell" if base else None


class Preference:
    """One preference: its environment variable, allowed values, default and help."""

    def __init__(self, variable: str, help: str, values: tuple[str, ...] = (), default: str = "") -> None:  # noqa: A002
        self.variable = variable
        self.help = help
        self.values = values
        self.default = default or (values[0] if values else "")

    def meant(self, text: str) -> str | None:
        """A value as people write it in the settings file; None if it is not valid. A command keeps its quotes."""
        if self.variable in ("VISUAL", "HASHELL_PAGER"):
            return text
        value = text.replace("\t#", " #").partition(" #")[0].strip()
        if value[:1] in ("'", '"') and value[1:].endswith(value[0]):
            value = value[1:-1]
        return value if not self.values else value.lower() if value.lower() in self.values else None

    def written(self, value: str) -> str:
        """Convert a value of the settings file to one of the variable; an empty NO_COLOR means colours."""
        return {"plain": "1", "color": ""}.get(value, value) if self.variable == "NO_COLOR" else value

    def read(self, value: str) -> str:
        """Convert a value of the variable to one of the settings file."""
        return ("plain" if value else "color") if self.variable == "NO_COLOR" else value


KNOWN = {
    "socket": Preference("HASHELL_SOCKET", "the socket of hashelld", default="/run/hashell/hashelld.sock"),
    "cluster": Preference("HASHELL_CLUSTER", "the kind of cluster; auto: what runs on this machine", (AUTO, *CLUSTERS)),
    "editing": Preference("HASHELL_EDITING", "keys of the prompt", ("emacs", "vi")),
    "editor": Preference("VISUAL", "the program of configure edit", default="vi"),
    "pager": Preference("HASHELL_PAGER", "the pager for long output; empty: none", default="less -RFX"),
    "theme": Preference("HASHELL_THEME", "colours", ("default", "colourblind")),
    "output": Preference("NO_COLOR", "whether output is coloured", ("color", "plain")),
    "sort-elements": Preference("HASHELL_SORT", "whether configure show sorts by kind and id", ("off", "on")),
    "user": Preference("HASHELL_SSH_USER", "the ssh user for other nodes; empty: your own"),
    "wait": Preference("HASHELL_WAIT", "whether every change waits until it is done", ("off", "on")),
}


def settings_path(environment: Mapping[str, str]) -> str | None:
    """The path of the settings file, below XDG_CONFIG_HOME; None if the user has no home directory."""
    config = own_folder(environment, "XDG_CONFIG_HOME", ".config")
    return f"{config}/settings" if config else None


def read_settings(path: str | None) -> dict[str, str]:
    """Read the settings file, with lines `name = value`. Unknown names and values are ignored."""
    return _settings(path)[0]


def unused_settings(path: str | None) -> list[str]:
    """What `read_settings` ignores, each with its place."""
    return _settings(path)[1]


def _settings(path: str | None) -> tuple[dict[str, str], list[str]]:
    if path is None or not os.access(path, os.F_OK):
        return {}, []
    try:
        lines = text_of(content_of(path), LINES).splitlines()
    except (OSError, TextRefused) as error:
        return {}, [f"{path} is not used: {getattr(error, 'strerror', error)}"]
    values, unused = {}, []
    for number, line in enumerate(lines, 1):
        name, equals, written = (part.strip() for part in line.partition("="))
        known = KNOWN.get(name.lower()) if equals else None
        value = known.meant(written) if known else None
        if value is not None:
            values[name.lower()] = value
        elif line.strip() and not name.startswith("#"):
            wanted = f"one of {', '.join(known.values)}" if known else "OPTION = VALUE"
            unused.append(f"{path}:{number} is not used: expected {wanted}")
    return values, unused


def write_settings(path: str, values: Mapping[str, str]) -> None:
    """Replace the settings file; `Refused` if it cannot be written, or if it is not text: its content would be lost."""
    if flaw := text_flaw(path, LINES):
        raise Refused(f"Nothing was saved. {flaw}")
    make_folder(os.path.dirname(path), 0o700)  # noqa: PTH120 - pathlib would cost every command 4 ms
    write_file(path, "".join(f"{name} = {value}\n" for name, value in values.items()), Writing.REPLACE, mode=0o644)


def prefer(environment: MutableMapping[str, str]) -> None:
    """Add the preferences to an environment. Variables that are set win, except VISUAL: other programs use it, too."""
    for name, value in read_settings(settings_path(environment)).items():
        known = KNOWN[name]
        if name == "editor" or known.variable not in environment:
            environment[known.variable] = known.written(value)
