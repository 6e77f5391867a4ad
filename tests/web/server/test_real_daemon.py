"""`hashell web` beside a real daemon that ends and comes back."""

from __future__ import annotations

import signal
from contextlib import closing
from pathlib import Path

import pytest

from hashell.client.zmq import ZmqClient
from hashell.errors import HashellError
from hashell.web.server.user_client import CachingClient
from hashelld.wire.client import GetHistory, GetStatus, StatusIs
from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import wait_until
from tests.web.server.site import hashell_web


pytestmark = pytest.mark.slow
LIMIT_S = 30.0


def test_the_page_comes_back_with_its_daemon(tmp_path: Path) -> None:
    with LoopbackCluster(tmp_path, ("n1",)) as cluster:
        cluster.start()
        daemon = cluster["n1"]
        with hashell_web("--socket", str(daemon.socket)) as (web, browser):
            stream = browser.live()
            stream.until('"matrix"')
            daemon.end(signal.SIGKILL)
            for _event in stream:
                pass  # Until it ends.
            stream.close()
            assert browser.get("/").status == 503
            daemon.start()
            wait_until(lambda: browser.get("/").status == 200, LIMIT_S, "the page comes back")
            web.send_signal(signal.SIGINT)
            assert web.wait(LIMIT_S) == 0


def test_no_status_is_shown_from_memory_after_a_request_has_failed(tmp_path: Path) -> None:
    with LoopbackCluster(tmp_path, ("n1",)) as cluster:
        cluster.start()
        with closing(CachingClient(ZmqClient(str(cluster["n1"].socket)), lambda: 0)) as client:
            assert isinstance(client.ask(GetStatus()), StatusIs)
            cluster["n1"].end(signal.SIGKILL)
            for request in (GetHistory(), GetStatus()):
                with pytest.raises(HashellError):
                    client.ask(request)
