"""Who may change anything, as the status tells it."""

from __future__ import annotations

import pytest

from hashelld.wire.client import GetStatus, StatusIs
from tests.core.alone import ANNA, ROOT
from tests.core.clients.acl_rig import OBSERVER, cluster


@pytest.mark.parametrize(
    ("role", "may_change"), [("read cib", False), (OBSERVER, False), ("read cib write ref:vip", True)]
)
def test_the_status_tells_who_may_only_read(role: str, may_change: bool) -> None:
    alone = cluster(role)
    for author, expected in ((ANNA, may_change), (ROOT, True)):
        status = alone.ask(author, GetStatus())
        assert isinstance(status, StatusIs)
        assert status.may_change is expected
