"""`python -m hashell.crm_commands SOCKET NAME WORD…`: the earlier name of `hashell.compat.pacemaker`.

Scripts of earlier releases run it: those of `hashell tools install`, and those that a daemon wrote for its agents
before its files were updated.
"""

from __future__ import annotations

from hashell.compat.pacemaker.__main__ import main
from hashell.start import run_program


if __name__ == "__main__":
    run_program(main)
