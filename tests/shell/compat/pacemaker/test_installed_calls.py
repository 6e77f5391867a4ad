"""The table of forms is complete for the agents of resource-agents, Pacemaker, DRBD and cluster-glue."""

from __future__ import annotations

import pytest

from tests.needs import agent_files, is_here
from tests.shell.compat.pacemaker.forms import FORMS
from tests.shell.compat.pacemaker.installed_calls import calls


@pytest.mark.needs("heartbeat:Dummy", "pacemaker:Dummy", "pacemakerd", "linbit:drbd", "stonith")
@pytest.mark.skipif(not is_here("dpkg-query"), reason="needs Debian's lists of files")
def test_every_call_of_an_installed_agent_is_in_the_table():
    used = calls(agent_files("heartbeat:Dummy", "pacemaker:Dummy", "pacemakerd", "linbit:drbd", "stonith"))
    assert len(used) > len(FORMS) / 2
    unknown = {form: place for form, place in used.items() if form not in FORMS}
    assert not unknown, "\n".join(f"{place}: {form}" for form, place in unknown.items())
