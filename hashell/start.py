"""What the shell's programs share when they start and end. They are often started for a single command."""

from __future__ import annotations

import gc
import os
import sys
import threading
from collections.abc import Callable
from typing import Final, NoReturn

from hashell.errors import report_of
from hashell.interrupts import ending_by_signals
from hashell.views.redaction.streams import complain
from hashelld.utf8 import use_utf8


EXIT_INTERRUPTED: Final = 130
EXIT_PIPE: Final = 141
COLLECTED_AFTER: Final = 50_000
"""New objects before the next search for garbage. Imports and parsers create many objects and no garbage."""
COLLECTED_FIRST_AFTER: Final = 500_000
"""The same before the first search. Most commands end earlier, even with a thousand resources."""
_OF_DAEMON: Final = ("model", "cib", "wire", "policy", "agents", "takeover", "answers", "forecast", "config")
"""The packages of hashelld that the shell uses."""
_NOT_LOADED: Final = ("hashell.generate", "hashell.packaging", "hashell.web.server")
"""The tools of developers, and what needs Tornado: `web` imports that itself."""


def collect_less_often() -> None:
    """Search for garbage less often than Python would. Call it before the imports."""
    gc.set_threshold(COLLECTED_FIRST_AFTER)
    if _collected not in gc.callbacks:
        gc.callbacks.append(_collected)


def _collected(_phase: str, _details: dict[str, int]) -> None:
    """Run only once: Python drops what is raised here, so a Ctrl-C during a later search would be lost."""
    gc.set_threshold(COLLECTED_AFTER)
    gc.callbacks.remove(_collected)


def load_all_code() -> None:
    """Import every module that the shell may need later. The scripts for nodes are read with their modules.

    A command that may outlast an update of its files calls this before it begins. A later import would mix two
    versions, or fail because the module has moved.
    """
    for package in ("hashell", *(f"hashelld.{name}" for name in _OF_DAEMON)):
        _load(package)
    gc.collect(0)  # Such a command runs for long. It would gather some 60 MiB of garbage before its first search.


def load_views() -> None:
    """The same for a command that only has to show its progress and its outcome afterwards. This is much quicker."""
    _load("hashell.views")


def _load(name: str) -> None:
    """Import a module, or a package with all that it contains."""
    from importlib import import_module
    from pkgutil import iter_modules

    for inner in iter_modules(getattr(import_module(name), "__path__", ()), f"{name}."):
        if inner.name not in _NOT_LOADED and not inner.name.endswith(".__main__"):
            _load(inner.name)


def report_errors_of_threads() -> None:
    """Give an error that ends a thread one line, like one that ends the program."""
    threading.excepthook = _report_thread


def _report_thread(ended: threading.ExceptHookArgs) -> None:
    if isinstance(ended.exc_value, Exception):
        complain(f"{report_of(ended.exc_value)}\n")


def run_program(main: Callable[[], int]) -> NoReturn:
    """Run a program, and end the process with its exit code.

    `main` should import what it needs itself: then Ctrl-C shows no traceback during the imports, either.
    """
    use_utf8()
    sys.argv[1:] = [os.fsencode(word).decode(errors="surrogateescape") for word in sys.argv[1:]]
    collect_less_often()
    report_errors_of_threads()
    try:
        with ending_by_signals():
            code = main()
        sys.stdout.flush()
    except BrokenPipeError:
        code = EXIT_PIPE
    except KeyboardInterrupt:
        code = EXIT_INTERRUPTED
    except Exception as bug:  # noqa: BLE001 - users see one line, not a traceback
        complain(f"{report_of(bug)}\n")
        code = 1
    sys.stderr.flush()
    os._exit(code)  # Everything is closed. To take the interpreter apart would cost as much as many a command.
