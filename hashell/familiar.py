"""`python -m hashell.familiar NAME WORD…`, which scripts of earlier releases run: the same as `hashell.compat`.

`hashell tools install` wrote those scripts, and an update of hashell does not rewrite them.
"""

from __future__ import annotations

from hashell.compat.__main__ import main
from hashell.start import run_program


if __name__ == "__main__":
    run_program(main)
