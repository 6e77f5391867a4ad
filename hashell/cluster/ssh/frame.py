"""What is sent to the sh of a login to run a script there. Pure.

The login's own shell, which may be fish or csh, gets only `sh -s NAME`. All else is standard input, which other users
cannot see. It stands in braces, so nothing runs before all has arrived, and no command can read the rest of it.
"""

from __future__ import annotations

import enum
import sys
from typing import Final

from hashell.cluster.ssh.answer import MARK
from hashell.cluster.ssh.script import Script


PROGRAMS_FOLDER: Final = sys.executable.rpartition("/")[0]
"""In a virtual environment, our programs are beside Python. `cluster init` copies it to the same place on all nodes."""
_FRAME: Final = Script.beside(__file__, "frame.sh")
_BEGIN: Final = Script.beside(__file__, "begin.sh").given(mark=MARK)
_FUNCTIONS: Final = Script.beside(__file__, "functions.sh").given(
    frame_mark=MARK, frame_programs=PROGRAMS_FOLDER
) + Script.beside(__file__, "put.sh")


class Rights(enum.Enum):
    """As whom a script runs if the login is not root. This holds for this machine, too."""

    ROOT = "root"
    """As root, by `sudo -n`. If that is refused, the script does not run, and the answer says why."""
    HIGHEST = "highest"
    """As root if `sudo -n` allows it, and else as the login. If it fails then, the error also says that."""
    LOGIN = "login"
    """As the login. The script can call `as_root` for single commands."""


def framed(script: Script, rights: Rights) -> str:
    """The standard input for `words_of_sh`."""
    inner = _in_braces(_BEGIN + _FUNCTIONS + script)
    return _in_braces(_FRAME.given(script=inner, script_name=script.name, rights=rights.value, mark=MARK))


def words_of_sh(script: Script) -> tuple[str, ...]:
    """The command that reads the frame. It needs no quotes, so it means the same to every shell."""
    return ("sh", "-s", script.name)


def standalone(script: Script) -> str:
    """A script with the PATH and the functions of the frame, as a value for one that stores or detaches it."""
    return _in_braces(_FUNCTIONS + script)


def _in_braces(script: Script) -> str:
    return f"{{\n{script.source}}} </dev/null\n"
