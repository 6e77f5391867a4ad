"""The session of a program: with the cluster that `hashell` would also choose, and without questions."""

from __future__ import annotations

import os
from collections.abc import Callable

from hashell.client.connect import BackEnd, choose, connect
from hashell.client.variables import file_named, refuse_others
from hashell.session.options import Options
from hashell.session.session import Session
from hashell.settings import prefer


def session_here(options: Options | None = None, ask_user: Callable[[str], bool] | None = None) -> Session:
    """A session with the cluster of this machine, or with the CIB file that CIB_file names."""
    prefer(os.environ)
    options = options or Options(yes=True, is_force_given=False, wait=True)
    options.tells_effects, options.is_script = False, True
    return Session(connect(_back_end()), options, ask_user=ask_user)


def with_shadows(session: Session, name: str) -> Session:
    """The session with the shadows of its cluster, and on the named one, which must exist."""
    from hashell.client.shadow import shadows_of

    session.shadows = shadows_of(os.environ, _back_end().identity)
    if name:
        session.use_shadow(name)
    return session


def _back_end() -> BackEnd:
    refuse_others(os.environ)
    return choose(os.environ, cib=file_named(os.environ))
