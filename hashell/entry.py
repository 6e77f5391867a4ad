"""The entry point of `hashell`. The program itself begins in `hashell/main.py`."""

from typing import NoReturn

from hashell.start import run_program


def entry() -> NoReturn:
    """Run the program."""
    run_program(_load_and_run)


def _load_and_run() -> int:
    from hashell.main import main

    return main()
