"""`python -m hashell.compat NAME WORD…`: run one of the programs on this machine's cluster."""

from __future__ import annotations

from hashell.start import run_program


def main() -> int:
    """Load the program and run it."""
    from hashell.compat import dispatch

    return dispatch.main()


if __name__ == "__main__":
    run_program(main)
