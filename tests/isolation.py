"""A pytest plug-in that hides the user's settings, the machine's cluster and its OCF agents from the tests.

Tests and the programs that they start get an empty home, and a socket at which no daemon listens. OCF_ROOT holds only
the agents of the packages that a test names with `needs`. Umask, language and time zone are those of its `world`.
"""

from __future__ import annotations

import locale
import os
import shutil
import site
import tempfile
import time
from collections.abc import Generator, Iterable, Mapping
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Final

import pytest

from tests.labs.worlds import USUAL, World
from tests.needs import OCF_ROOT, agent_files


DROPPED: Final = (
    *("HASHELL_*", "CIB_*", "PCMK_*", "OCF_*", "HA_*", "CRM_*", "XDG_*", "BASH_ENV", "ENV"),
    *("EDITOR", "VISUAL", "PAGER", "LESS*", "NO_COLOR", "FORCE_COLOR", "COLORTERM", "COLUMNS", "LINES"),
    *("TMUX*", "PROMPT_TOOLKIT_*", "TTY_*", "INPUTRC", "ZDOTDIR", "LANGUAGE", "LC_*", "LOCPATH"),
    *("NOTIFY_SOCKET", "JOURNAL_STREAM", "LISTEN_*", "RUNTIME_DIRECTORY", "SUDO_*"),
)
"""Variables that change what the product does, or a program that tests compare it with."""
KEPT: Final = ("HASHELL_FAULT_*", "HASHELL_HOSTILE_*", "HASHELL_KILL_*")
"""Variables that set the length and the seed of long tests."""
FIXED: Final = {**USUAL.variables(), "TERM": "xterm-256color"}

_FOLDER: Final = pytest.StashKey[Path]()


def isolated(environment: Mapping[str, str], folder: Path) -> dict[str, str]:
    """The environment for the tests, with their own files in `folder`."""
    kept = {name: value for name, value in environment.items() if _matches(name, KEPT) or not _matches(name, DROPPED)}
    # Python still has to find the user's packages, and git the repositories that the user trusts.
    from_home = {"PYTHONUSERBASE": site.getuserbase(), "GIT_CONFIG_GLOBAL": str(Path.home() / ".gitconfig")}
    own = {"HOME": "home", "OCF_ROOT": "no-agents", "HASHELL_SOCKET": "no-daemon.sock"}
    own |= {"CIB_shadow_dir": "shadows", "HASHELL_COPIES": "copies"}
    direct = {"no_proxy": ",".join(filter(None, ["127.0.0.1", "localhost", environment.get("no_proxy")]))}
    return from_home | kept | direct | FIXED | {name: str(folder / path) for name, path in own.items()}


def ocf_root_with(things: Iterable[str], folder: Path) -> Path:
    """An OCF_ROOT in `folder` with links to the OCF agents of the packages that provide these things."""
    agents = sorted({thing for thing in things if ":" in thing and not thing.startswith("group:")})
    root = folder / ("+".join(agents).replace(":", "-") or "no-agents")
    if agents and not root.exists():
        root.mkdir()
        (root / "lib").symlink_to(OCF_ROOT.parent / "lib")
        # The agents of other providers read the shell functions from this provider's folder.
        for file in {*agent_files(*agents), *(OCF_ROOT / "heartbeat").glob(".ocf-*")}:
            if file.is_relative_to(OCF_ROOT):
                link = root / file.relative_to(OCF_ROOT.parent)
                link.parent.mkdir(parents=True, exist_ok=True)
                link.symlink_to(file)
    return root


def pytest_sessionstart(session: pytest.Session) -> None:
    """Runs before the test files are imported, and after pytest has chosen the colours of its own output."""
    folder = session.stash[_FOLDER] = Path(tempfile.mkdtemp(prefix="hashell-tests-"))
    session.config.add_cleanup(lambda: shutil.rmtree(folder, ignore_errors=True))
    os.umask(USUAL.umask)
    folder.chmod(0o755)  # Some tests run the shell as another user.
    (folder / "home").mkdir()
    (folder / "shadows").mkdir()  # Pacemaker's crm_simulate works on a shadow, and does not create the folder.
    environment = isolated(os.environ, folder)
    os.environ.clear()
    os.environ.update(environment)
    time.tzset()
    locale.setlocale(locale.LC_CTYPE, "")


def pytest_runtest_setup(item: pytest.Item) -> None:
    things = (thing for marker in item.iter_markers("needs") for thing in marker.args)
    os.environ["OCF_ROOT"] = str(ocf_root_with(things, item.session.stash[_FOLDER]))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    """The fixtures of a test are in its world, too."""
    marker = item.get_closest_marker("world")
    if marker is None:
        return (yield)
    _enter(*marker.args)
    try:
        return (yield)
    finally:
        _enter(USUAL)


def _enter(world: World) -> None:
    """The tests themselves keep reading and writing UTF-8: the language is for the programs that they start."""
    os.environ.pop("LOCPATH", None)
    os.environ.update(world.variables())
    time.tzset()
    os.umask(world.umask)


def _matches(name: str, patterns: tuple[str, ...]) -> bool:
    return any(fnmatchcase(name, pattern) for pattern in patterns)
