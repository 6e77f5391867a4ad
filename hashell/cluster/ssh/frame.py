"""What is sent to the sh of a login to run a script there. Pure.

The login's own shell, which may be fish or csh, gets only the command that starts sh. All else is standard input, which
other users cannot see. It stands in braces, so nothing runs before all has arrived, and no command can read the rest.
The login may print a banner.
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
    """As the login, unless this process is root: see `Runner`. The script can call `as_root` for single commands."""


def framed(script: Script, rights: Rights, *, has_attachment: bool = False) -> tuple[tuple[str, ...], str]:
    """The command that reads the frame, and its standard input. With `has_attachment`, other bytes follow that."""
    command, text = _call_of(script.name, _BEGIN + _FUNCTIONS + script, has_attachment=has_attachment)
    frame = _FRAME.given(script=text, command=command, has_attachment=has_attachment, rights=rights.value, mark=MARK)
    return _call_of(script.name, frame, has_attachment=has_attachment)


def standalone(script: Script) -> str:
    """A script with the PATH and the functions of the frame, as a value for one that stores or detaches it."""
    return _call_of(script.name, _FUNCTIONS + script, has_attachment=False)[1]


def _call_of(name: str, script: Script, *, has_attachment: bool) -> tuple[tuple[str, ...], str]:
    """Quoted by `shlex`, the command means the same to every shell. sh reads ahead, so dd must find an attachment."""
    if not has_attachment:
        return ("sh", "-s", name), f"{{\n{script.source}}} </dev/null\n"
    text = f"{{\n{script.source}}} 4<&0 </dev/null\n"
    size = len(text.encode(errors="surrogateescape"))
    return ("sh", "-c", f'eval "$(dd bs=1 count={size} 2>/dev/null)"', name), text
