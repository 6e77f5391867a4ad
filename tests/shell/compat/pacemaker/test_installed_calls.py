"""The table of forms is complete for the agents that are installed."""

from __future__ import annotations

import pytest

from tests.shell.compat.pacemaker.forms import FORMS
from tests.shell.compat.pacemaker.installed_calls import calls


@pytest.mark.needs("heartbeat:Dummy", "pacemaker:Dummy")
def test_every_call_of_an_installed_agent_is_in_the_table():
    unknown = {form: place for form, place in calls().items() if form not in FORMS}
    assert not unknown, "\n".join(f"{place}: {form}" for form, place in unknown.items())
