"""`python -m hashell.compat.pacemaker SOCKET NAME WORD…`: run one of the commands against the daemon at this socket."""

from __future__ import annotations

from hashell.start import run_program


if __name__ == "__main__":
    run_program("hashell.compat.pacemaker.run")
