"""Gives the hashelld.toml of all nodes another arbiter or quorum disk, as `cluster reconfigure` gives them timers.

If a restart fails, the old files are restored.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from typing import Final

from msgspec.structs import replace

from hashell.cluster.arbiters.request import is_heard
from hashell.cluster.config_files import RECORD_NAME, addresses_in
from hashell.cluster.machines import machines_of
from hashell.cluster.reconfigure import checks
from hashell.cluster.reconfigure.change import Change
from hashell.cluster.reconfigure.nodes import Nodes, Survey, text_in
from hashell.cluster.reconfigure.plan import Planner, ReconfigurePlan, ReconfigureRequest
from hashell.cluster.reconfigure.run import alone
from hashell.cluster.service import PLAIN, UNIT
from hashell.cluster.waiting import await_status
from hashell.errors import Refused
from hashell.session.retry import Clock, NotYet
from hashell.session.session import Session
from hashelld.config.file import DEFAULT_PATH
from hashelld.model.wording import stated
from hashelld.wire.client import StatusIs


REJOIN_S: Final = 120.0
Edit = Callable[[str], str]


def await_restarts(session: Session) -> None:
    """A change that was killed may have left a daemon restarting. What is still wrong afterwards is refused later."""

    def judge(status: StatusIs) -> NotYet | None:
        is_whole = status.dc is not None and all(view.online and is_heard(status, view.node) for view in status.nodes)
        return None if is_whole and not status.quorum.changing else NotYet()

    if os.path.exists(PLAIN.own_file(RECORD_NAME)):
        await_status(session, "waiting for the daemons of an unfinished change", judge, REJOIN_S / 2, Clock())


class Files:
    """The files and daemons of the nodes, without those of the arbiter."""

    def __init__(self, session: Session) -> None:
        """`Refused` says why this shell cannot change them."""
        machines = machines_of(session)
        machines.require_system("changing the files of the nodes")
        if os.geteuid() != 0:
            raise Refused("only root can change the files of the nodes")
        if not machines.toml():
            raise Refused(f"{DEFAULT_PATH} cannot be read here")
        self._session = session
        self.nodes = Nodes(machines.runner())
        self._here = self.nodes.survey_here()
        status = session.status()
        if status.node == status.quorum.arbiter:
            raise Refused(f"this is the arbiter, {status.node}: only a node can change the files of the nodes")
        addresses = addresses_in(machines.toml())
        others = (node for node in checks.members_of(status) if node not in (status.node, status.quorum.arbiter))
        found = self.nodes.survey(status.node, {node: (node, *addresses.get(node, ())) for node in others})
        for node, survey in found.items():
            if isinstance(survey, str):
                raise Refused(f"ssh does not reach {node}: {survey.splitlines()[-1]}")
        surveys = {status.node: self._here, **found}
        for node, one in surveys.items():
            if isinstance(one, Survey) and not one.is_root:
                raise Refused(f"only root can change the file of {node}: {one.no_root or 'the login is not root'}")
        if unfit := [node for node, one in surveys.items() if isinstance(one, Survey) and not one.is_active]:
            raise Refused(stated(unfit, f"does not run {UNIT}"))
        self.others = {node: text_in(one.config, node) for node, one in found.items() if isinstance(one, Survey)}
        """The files of the other nodes."""
        self.before = {status.node: machines.toml(), **self.others}
        """The files of all nodes, as they were before an unfinished change. It makes the new ones of these."""
        if (record := self._here.record) is not None:
            self.before |= {node: text_in(content, node) for node, content in record.old.items()}

    @property
    def is_unfinished(self) -> bool:
        """Has an earlier change not come to its end?"""
        return self._here.record is not None

    @contextmanager
    def locked(self) -> Iterator[None]:
        """No other change of the files can begin meanwhile."""
        with nullcontext() if self._session.options.dry_run else alone():
            yield

    def plan(self, edit: Edit) -> ReconfigurePlan:
        """Check the change; `Refused` names all that stands in its way."""
        self._session.forget()
        with self._session.progress.waiting("checking the nodes"):
            here = replace(self.nodes.survey_here(), is_locked=False)  # By this command.
            return Planner(self._session, self.nodes, ReconfigureRequest(third_vote=edit)).plan(here)

    def change(self, edit: Edit) -> list[str]:
        """Write the files and restart the daemons, unless they run with such files. Returns warnings."""
        plan = self.plan(edit)
        if not plan.is_needed:
            return []
        self._session.progress.heading("Restart the daemons with new files")
        change = Change(self._session, self.nodes, plan, REJOIN_S + 3 * plan.deadtime_ms / 1000)
        change.forward()
        return [*plan.notes, *change.warnings]
