"""Runs scripts on the nodes: by ssh, or by sh on this machine, in the same frame.

_SURVEY: Final = Script.beside(__file__, "survey.sh")

runner = machines_of(session).runner()
way, answer = runner.read_first(("node2", "10.0.0.2"), _SURVEY.given(unit=unit))
if answer.code != 0:
    raise Refused(f"node2: {answer.error}")
answers = on_each(ways, lambda node: runner.run(ways[node], _CHANGE.given(port=answer.number("port") or 0)))
"""

from __future__ import annotations

import shlex
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Final

import msgspec

from hashell.client.port import Ended, Programs
from hashell.cluster.ssh.answer import OF_SSH, Answer, read_answer
from hashell.cluster.ssh.at_once import on_each
from hashell.cluster.ssh.frame import Rights, framed
from hashell.cluster.ssh.logins import Logins
from hashell.cluster.ssh.options import is_too_old, key_copying
from hashell.cluster.ssh.peer import Peer
from hashell.cluster.ssh.routes import Login, destination
from hashell.cluster.ssh.script import Script
from hashell.refusals import refuse
from hashelld.model.names import DESTINATION


COMMAND_S: Final = 600.0
READ_S: Final = 60.0
"""For a script that only reads."""
NO_LIMIT: Final = float("inf")
"""For work that may take any time, and that must not be cut off: the user's command, a copy, an installation, or a
job that systemd limits. ssh still ends if the node stops answering."""
NOTHING: Final = Script("nothing", ":")
"""To try a login."""
_TYPING_S: Final = 120.0
"""A user may have to type a password."""
_MAKE_KEY: Final = Script.beside(__file__, "make_key.sh")
_KNOW_KEY: Final = Script.beside(__file__, "know_key.sh")


class Runner(msgspec.Struct, frozen=True, kw_only=True):
    """`Machines.runner` makes one. Any thread may use it.

    A `way` is a name or address for ssh. None, and the name of this node, mean this machine. There, too, a script gets
    root by sudo, so its rights say nothing about those of this process. `Logins` finds the login for a way,
    and all calls of a command share one connection to each machine (`Peer`).

    What is root here is root there. A login of the user behind sudo runs nothing without the rights of root. One of
    root itself, as another user who has no sudo, runs the script as that user, and says so if it fails.
    """

    own: str
    """The name of this node."""
    probes: Programs
    programs: Callable[[], Programs]
    """Those for a change. Raises `Refused` if these machines have no logins."""
    unread_here: str = ""
    unread_there: str = ""
    """Why this machine, and why the others cannot be looked at; empty if they can."""
    is_root: bool = False
    """Does this process run as root?"""
    logins: Logins = msgspec.field(default_factory=Logins)
    addresses: Callable[[], Mapping[str, str]] = dict
    """The first address of each node, by its name."""

    def read(
        self, way: str | None, script: Script, *, limit_s: float = READ_S, rights: Rights = Rights.HIGHEST
    ) -> Answer:
        """Run a script that only reads, also in a dry run. Where that is not possible, the answer says why."""
        if why := self.unread_here if way in (None, self.own) else self.unread_there:
            return Answer(code=None, err=why)
        return self._call(self.probes, way, script, limit_s, rights)

    def run(
        self, way: str | None, script: Script, *, limit_s: float = COMMAND_S, rights: Rights = Rights.HIGHEST
    ) -> Answer:
        """Run a script that changes something. A dry run ends here."""
        return self._call(self.programs(), way, script, limit_s, rights)

    def send(self, way: str | None, script: Script, source: Sequence[str]) -> Answer:
        """Like `run`, with data of any size. `source` is a command that prints it here, `attached` prints it there.

        If the source fails or the connection breaks, the script gets only a part.
        """
        return self._call(self.programs(), way, script, NO_LIMIT, Rights.HIGHEST, source)

    def read_first(
        self,
        ways: Iterable[str],
        script: Script = NOTHING,
        *,
        limit_s: float = READ_S,
        rights: Rights = Rights.HIGHEST,
    ) -> tuple[str, Answer]:
        """The first way on which a script that only reads has run, and its answer; else the first way and its failure.

        Give that way to `run`. A change is never tried on several ways: one that seems to have failed may have run.
        """
        failures = []
        for way in dict.fromkeys(ways):
            answer = self.read(way, script, limit_s=limit_s, rights=rights)
            if answer.has_run or answer.no_root:
                return way, answer
            failures.append((way, answer))
        return failures[0]

    def require_root(self, nodes: Iterable[str]) -> None:
        """Before a change of one node after the other: raise `Refused` if sudo would fail on one of them.

        A node that does not answer is left to the change, which may be meant to go on without it.
        """
        if self.logins.sudo_user is not None:
            answers = on_each((node for node in nodes if node != self.own), lambda node: self.read(node, NOTHING))
            refuse(*(f"{node}: {one.no_root}" for node, one in answers.items() if one.no_root and not one.has_run))

    def copy_key(self, way: str) -> None:
        """Let a key log in from now on. ssh asks for the password and about the host key, so no spinner may run."""
        prefix = self.logins.user_for(way).prefix
        self._here(self.programs(), _MAKE_KEY, COMMAND_S, Rights.LOGIN, prefix)
        words = (*prefix, *key_copying(destination(way)))
        self.logins.peer(way, self.addresses()).copy_key(lambda: self.programs().run(words, timeout_s=_TYPING_S))

    def know_host(self, name: str, address: str) -> None:
        """Let the ssh that has reached an address know its host key under the name of the node, too."""
        script = _KNOW_KEY.given(name=name, address=address)
        self._here(self.programs(), script, COMMAND_S, Rights.LOGIN, self.logins.user_for(address).prefix)

    def _here(
        self,
        programs: Programs,
        script: Script,
        limit_s: float,
        rights: Rights,
        prefix: Sequence[str],
        *,
        feeds: bool = False,
    ) -> Answer:
        words, text = framed(script, rights, has_attachment=feeds)
        return read_answer(programs.run((*prefix, *words), text=text, timeout_s=limit_s))

    def _call(
        self,
        programs: Programs,
        way: str | None,
        script: Script,
        limit_s: float,
        rights: Rights,
        source: Sequence[str] = (),
    ) -> Answer:
        feeding = ("sh", "-c", '{ cat && eval "$0"; } | "$@"', shlex.join(source)) if source else ()
        if way is None or way == self.own:
            return self._here(programs, script, limit_s, rights, feeding, feeds=bool(source))
        if flaw := DESTINATION.flaw(way):
            return Answer(code=None, err=flaw)

        def attempt(peer: Peer, login: Login) -> Answer:
            words, text = framed(script, self._rights_of(login, rights), has_attachment=bool(source))

            def by_ssh(options: Sequence[str], *, is_old: bool = False) -> Ended:
                command = (*feeding, *login.user.prefix, *login.words(options, is_old=is_old), shlex.join(words))
                ended = programs.run(command, text=text, timeout_s=limit_s)
                is_refused = ended.code == OF_SSH and not ended.out and is_too_old(ended.err)
                return by_ssh(options, is_old=True) if is_refused and not is_old else ended

            is_dry = programs is not self.probes
            return read_answer(by_ssh(())) if is_dry else peer.call(programs, login, by_ssh, limit_s)

        return self.logins.call(way, self.addresses(), attempt)

    def _rights_of(self, login: Login, asked: Rights) -> Rights:
        if login.user.name:
            return Rights.ROOT
        return Rights.HIGHEST if self.is_root and asked is Rights.LOGIN else asked


def read_here(probes: Programs, script: Script, *, limit_s: float = READ_S) -> Answer:
    """Look at this machine with the rights of this process, whatever cluster the shell talks to."""
    words, text = framed(script, Rights.LOGIN)
    return read_answer(probes.run(words, text=text, timeout_s=limit_s))
