"""The gate of one command. The session brings every change here before it is made, whether the command tells it or not.

With --dry-run the command ends here, with a preview. Otherwise a user at a terminal is asked before a service would run
nowhere, and the command's message then says what the cluster does, and what keeps it from the command's goals.
A change that would get a node fenced, or start an address that another machine has, needs a confirmation everywhere.
If the plan has become worse while a question was open, the user is asked again.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from hashell.errors import HashellError
from hashell.outcomes import Message, Outcome, Planned
from hashell.session.intent import Foreseen, Intent
from hashell.session.session import Session
from hashelld.cib.view import ClusterView
from hashelld.model.unplannable import Unplannable
from hashelld.model.wording import capitalized
from hashelld.wire.client import SetAttribute, SetTicket, StatusIs


if TYPE_CHECKING:
    from hashell.planning.forecast.forecasts import Forecast


WITHOUT_PLAN: Final = "The DC had no plan before this change, so its effect is not known. See: status"


class Gate:
    """Sees the changes of one command."""

    def __init__(self, *, implies_goals: bool = False) -> None:
        self._implies_goals = implies_goals
        """The command states no goals: they follow from its edits."""
        self._seen: tuple[ClusterView, StatusIs, Intent, frozenset[str]] | None = None
        """The first change that concerns the cluster, the state before it, and what the user stops by name."""
        self._forecast: Forecast | None = None
        self._unforeseen = ""
        """Why there is no forecast. That hinders no change: it may be the one that lets the cluster plan again."""
        self._is_told = False
        self._agreed = ""
        """The warning of a fencing to which the user has said yes."""
        self._asked_for: set[str] = set()
        """The resources whose new addresses were asked for. A command may tell a change, and then make it."""
        self._taken: list[str] = []
        self.settings: list[SetAttribute | SetTicket] = []
        """What was set without a commit, so that no version shows when the cluster has it."""

    def admit(self, session: Session, intent: Intent) -> None:
        """Return if the change may be made. Raises `Foreseen` in a dry run, and `Refused` if the user says no."""
        is_answered = session.client.has_cluster and (session.options.tells_effects or session.options.wait)
        if self._implies_goals and intent.edits and is_answered:
            from hashell.planning.obstacles.implied import implied_goals

            session.running.goals = implied_goals(session.applied().cib, intent.edits)
        if session.options.dry_run:
            from hashell.configuration.gate.dry_run import preview

            raise Foreseen(preview(session, intent))
        from hashell.configuration.gate.fencing import to_confirm

        fencing, question = to_confirm(session, intent, self._ask_network(session, intent)), intent.question
        found = None
        if intent.concerns_cluster and not self._is_told and (view := _view(session)) is not None:
            self._is_told = intent.is_whole
            found, question = self._look(session, view, intent)
        if fencing and fencing != self._agreed:
            question = f"{fencing} {question or 'Do it anyway?'}"
        if question:
            session.confirm(question)
        self._agreed = fencing
        while found is not None and session.running.is_answered:
            found = self._ask_again(session, intent, found)
        self.settings += (request for request in intent.requests if isinstance(request, SetAttribute | SetTicket))
        if self.settings and session.options.wait and session.client.has_cluster:
            session.running.before = session.running.before or session.status()

    def _ask_network(self, session: Session, intent: Intent) -> str:
        """The harm that new addresses would do. A procedure is not stopped half way for it, and only warns."""
        if not intent.edits:
            return ""
        from hashell.configuration.gate.addresses import taken_addresses

        taken = taken_addresses(session, intent, self._asked_for)
        self._taken += (one.text for one in taken)
        harmful = (one for one in taken if one.is_harmful and not session.is_in_procedure)
        return " ".join(f"{capitalized(one.text)}." for one in harmful)

    def _look(self, session: Session, view: ClusterView, intent: Intent) -> tuple[Forecast | None, str]:
        """Note a change, and return its forecast and the question. If nobody is asked, the shell does not plan yet."""
        from hashell.planning.forecast.forecasts import forecast_of_dc

        seen, found = (view, session.status(), intent, session.running.meant_to_stop), None
        is_asked = session.is_interactive and not (session.options.yes or session.options.is_script)
        if session.status().unplanned is not None:
            self._unforeseen = WITHOUT_PLAN
        elif is_asked:
            found = forecast_of_dc(session, view, intent) or self._foresee(session, *seen)
            if self._unforeseen:
                intent = replace(intent, question=f"{self._unforeseen} {intent.question or 'Do it anyway?'}")
        elif self._seen is None:
            found = forecast_of_dc(session, view, intent)
        if self._seen is None:
            self._seen, self._forecast = seen, found
        if found is None or not is_asked:
            return None, intent.question
        from hashell.configuration.gate.cautions import dangers
        from hashell.configuration.gate.sentences import loss_question, moves_by_restart
        from hashell.planning.forecast.renames import restarts_by_renames

        sentences = (f"{capitalized(text)}." for text in dangers(found))
        restarts = (f"{text}." for text in restarts_by_renames(found, only_restarts=True))
        return found, loss_question(found, (*moves_by_restart(found, intent), *restarts, *sentences), intent.question)

    def _ask_again(self, session: Session, intent: Intent, agreed: Forecast) -> Forecast | None:
        """After an answer: plan anew, and ask if that is worse than what the user has agreed to. Returns the plan."""
        from hashell.configuration.gate.fencing import to_confirm
        from hashell.configuration.gate.sentences import question_about_worse
        from hashell.planning.forecast.forecasts import forecast_of_dc
        from hashell.planning.forecast.harms import harms

        session.running.is_answered = False
        with session.afresh():
            if (view := _view(session)) is None or session.status().unplanned is not None:
                return None
            seen = (view, session.status(), intent, session.running.meant_to_stop)
            found = forecast_of_dc(session, view, intent) or self._foresee(session, *seen)
            fencing = to_confirm(session, intent)
        if found is None:
            return None
        if self._forecast is agreed:
            self._seen, self._forecast = seen, found
        if harms(found.planned) - harms(agreed.planned) or fencing not in self._agreed:
            session.confirm(question_about_worse(found, fencing))
            self._agreed = fencing or self._agreed
        return found

    def told(self, session: Session, outcome: Outcome | None) -> Outcome | None:
        """The outcome of the command, with what the cluster does because of it."""
        if not isinstance(outcome, Message):
            return outcome
        if self._taken:
            outcome = replace(outcome, warnings=(*outcome.warnings, *self._taken))
        if self._seen is None:
            return _with_obstacles(session, outcome, None)
        found = self._forecast or self._foresee(session, *self._seen)
        if found is None:
            return replace(outcome, warnings=(*outcome.warnings, self._unforeseen)) if self._unforeseen else outcome
        from hashell.configuration.gate.cautions import cautions
        from hashell.configuration.gate.new_secrets import HINDERED, hinders, unusable_secrets, warning
        from hashell.configuration.gate.sentences import effect, facts

        secrets = unusable_secrets(session, self._seen[0].cib, self._seen[2].edits)
        is_hindered = any(hinders(one, found.planned) for one in secrets)
        planned, failures = _course(session, found, self._seen[1])
        told = HINDERED if is_hindered else effect(session, self._seen[2], found, planned)
        said = replace(
            outcome,
            effect=f"{told}\n{outcome.effect}".strip(),
            data=outcome.data if is_hindered else {**facts(planned), **outcome.data},
            warnings=(*outcome.warnings, *failures, *map(warning, secrets), *cautions(session, found)),
        )
        return _with_obstacles(session, said, found)

    def _foresee(
        self, session: Session, view: ClusterView, status: StatusIs, intent: Intent, meant_to_stop: frozenset[str]
    ) -> Forecast | None:
        """None if planning fails, or the edits do not fit the configuration any more; the cluster then says why."""
        from hashell.planning.forecast.consequences import forecast, unforeseen

        try:
            return None if self._unforeseen else forecast(view, intent, meant_to_stop, session.planner, status)
        except HashellError:
            return None
        except Unplannable as failure:
            self._unforeseen = unforeseen(failure)
            return None


def _course(session: Session, found: Forecast, before: StatusIs) -> tuple[Planned, tuple[str, ...]]:
    """The forecast. After a wait: what the cluster has done for the command, and what has failed on the way."""
    if not session.running.has_waited:
        return found.planned, ()
    from hashell.configuration.gate.happened import happened
    from hashell.planning.waiting.reach import told_failures

    return happened(session, found, before), told_failures(session, before)


def _with_obstacles(session: Session, said: Message, found: Forecast | None) -> Message:
    """After a wait, only optional goals are left to tell of: for any other, the command has failed."""
    goals = [goal for goal in session.running.goals if goal.is_optional or not session.running.has_waited]
    if not (goals and session.client.has_cluster and (session.options.tells_effects or session.is_interactive)):
        return said
    from hashell.planning.obstacles.find import missed_goals

    if not (missed := missed_goals(session, goals, found)):
        return said
    from hashell.configuration.gate.sentences import NO_EFFECT
    from hashell.planning.obstacles.words import in_message

    return in_message(replace(said, effect="") if said.effect == NO_EFFECT else said, missed)


def _view(session: Session) -> ClusterView | None:
    """The cluster as it is. None if no cluster acts on the change, or if it cannot be seen: that hinders no change."""
    if not session.client.has_cluster or not session.options.tells_effects:
        return None
    try:
        return session.applied_view()
    except HashellError:
        return None
