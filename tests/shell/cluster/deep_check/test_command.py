"""Who may use `cluster readiness --deep`, and what a node without an answer means."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence

import pytest
from msgspec.structs import replace

from hashell.client.port import Ended
from hashell.cluster.ssh.answer import MARK
from hashell.errors import Refused
from hashell.run import run_line
from hashell.session.session import Session
from hashell.views.as_json import to_json
from hashell.views.render import render
from hashell.views.theme import Theme
from hashell.web.user_session import session_for
from tests.shell.cluster.frames import in_frame
from tests.shell.data.schema import check_schema
from tests.shell.memory import MemoryClient, TestPrograms


LINE = "cluster readiness --deep"
TEXT = "property stonith-enabled=false\nprimitive app ocf:heartbeat:Dummy params password=Tr0ub4dor\n"
SOUND = in_frame(Ended(code=0, out='{"results": {"app": {"validation": "passed"}}, "files": {}}'))


class Logins(TestPrograms):
    """All nodes but node2 are sound."""

    def __init__(self, of_node2: Ended = SOUND) -> None:
        super().__init__()
        self._of_node2 = of_node2

    def run(
        self,
        command: Sequence[str],
        *,
        text: str = "",
        environment: Mapping[str, str] | None = None,
        timeout_s: float = 60.0,
    ) -> Ended:
        assert "Tr0ub4dor" not in " ".join(command)
        return self._of_node2 if "node2" in command else SOUND


def test_sound_nodes_are_ready():
    assert run_line(Session(MemoryClient(TEXT), programs=Logins()), LINE).exit_code == 0


@pytest.mark.parametrize(
    ("ended", "why"),
    [
        (Ended(code=255, err="ssh: no route"), "ssh: no route"),
        (Ended(code=1, out=f"\n{MARK} no-root ops no\n"), "ops is not root"),
        (in_frame(Ended(code=2, err="error: It is broken.")), "It is broken"),
        (in_frame(Ended(code=0, out="{")), "its answer cannot be read"),
    ],
)
def test_the_cluster_is_not_ready_if_a_node_cannot_be_checked(ended: Ended, why: str):
    ran = run_line(Session(MemoryClient(TEXT), programs=Logins(ended)), LINE)
    shown = "\n".join(render(ran.outcome, Theme()))
    assert (ran.exit_code, shown.splitlines()[0]) == (1, "Readiness unknown: node2 could not be checked.")
    assert f"node2 could not be checked: {why}" in shown
    check_schema(json.loads(to_json(ran.outcome)))


def test_users_of_the_web_page_and_with_restricted_rights_are_refused():
    client = MemoryClient(TEXT)
    with pytest.raises(Refused, match="only in the shell"):
        run_line(session_for(client), LINE)
    client.status = replace(client.status, is_restricted=True)
    with pytest.raises(Refused, match="access rights"):
        run_line(Session(client, programs=Logins()), LINE)
