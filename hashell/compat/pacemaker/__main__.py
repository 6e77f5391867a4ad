"""`python -m hashell.compat.pacemaker SOCKET NAME WORD…`: run one of the commands against the daemon at this socket."""

from __future__ import annotations

from hashell.start import run_program


def main() -> int:
    """Load the program and run it."""
    from hashell.compat.pacemaker import run

    return run.main()


if __name__ == "__main__":
    run_program(main)
