"""Chooses the command that `undo` takes back, or says why there is none. It never passes over a user's command.

A command that changed nothing, or only files, a draft or a shadow, is not in question. If the last command cannot be
reversed, the refusal has the version of the one before it.
"""

from __future__ import annotations

from typing import Final

from hashell.commands.undo.reversal import Log, around
from hashell.errors import Refused
from hashell.session.session import Session
from hashell.status.command_steps import Step, own_steps, standing
from hashelld.cib.agents_values import usual_agent
from hashelld.wire.marks import person_of


_INSTEAD: Final = {
    "ticket": "A ticket is changed with: cluster ticket",
    "quorum": "Votes and modes are changed with: cluster quorum",
    "rolling": "To abandon an unfinished run: cluster rolling --abort",
    "standby": "A standby until reboot ends with: node online NODE",
    "online": "To begin the standby again: node standby NODE for reboot",
    "ready": "To begin the maintenance again: node maintenance NODE for reboot",
    "status-attr": "A transient attribute is set or deleted with: node status-attr",
    "failcount": "Fail counts are cleared with: resource cleanup",
    "fence": "When the node is back, its resources return with: failback",
    "stop": "To start the daemon again: cluster start NODE",
    "start": "To stop the daemon again: cluster stop NODE",
    "enable": "The opposite is: cluster disable",
    "disable": "The opposite is: cluster enable",
    "add": "A node is removed with: cluster remove NODE",
    "remove": "A node is added with: cluster add",
}
"""What helps instead, by the name of a command that does more than commit."""


def chosen(session: Session, log: Log, version: str | None) -> Step:
    """The command of a version, or else the user's last one. Raises `Refused` unless it consists of commits."""
    step = _last(session, log) if version is None else log.named(version)
    if step.is_automatic or step.entries[0].author is None:
        raise Refused(f"Version {step.version} is not the command of a user: {step.command}")
    if not step.mark.undoes and step not in standing(log.steps):
        raise Refused(f"This was taken back already: {step.told}")
    if step.is_procedure or (step.commits != step.entries and not step.mark.undoes):
        why = "It has acted on the nodes or their state, and undo reverses only changes of the configuration."
        instead = [_INSTEAD[word] for word in step.command.split()[:2] if word in _INSTEAD]
        raise refusal(session, log, step, why, *instead[:1])
    return step


def refusal(session: Session, log: Log, step: Step, *reasons: str) -> Refused:
    """Why a command cannot be taken back, and how to reach the one before it."""
    own = own_steps(log.steps, log.user, session.marking.login)
    older = [one for one in own if one.version < step.version and one.commits == one.entries and not one.is_procedure]
    further = [f"To take back your earlier '{one.command}': undo {one.version}" for one in older[-1:]]
    return Refused("\n  ".join((f"Cannot take back: {step.told}", *reasons, *further)))


def _last(session: Session, log: Log) -> Step:
    if not log.user:
        raise Refused(
            "Pacemaker does not record which command was your last.\n"
            "  Find it in history log, and name its version; for the newest: undo -1"
        )
    person = person_of(log.user, session.marking.login)
    own = reversed(own_steps(log.steps, log.user, session.marking.login))
    step = next((one for one in own if not _is_by_hook(session, log, one)), None)
    if step is None:
        raise Refused(f"There is nothing to undo: the log has no command of {person} left. See: history log")
    if step.person != person and step.commits:
        why = f"The log does not show whether that was you. If it was: undo {step.version}"
        raise refusal(session, log, step, why)
    return step


def _is_by_hook(session: Session, log: Log, step: Step) -> bool:
    """The hooks of databases call `crm_attribute` as root, outside of any agent."""
    if step.mark.step or len(step.commits) != 1:
        return False
    return bool(usual_agent(around(session, log, step.commits[0])[0], step.commits[0].edits))
