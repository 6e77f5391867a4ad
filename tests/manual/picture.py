"""Makes the README's picture: the web UI of the demo after `demo kill node1`.

Run `python -m tests.manual.picture`; it needs Debian's chromium.
"""

from __future__ import annotations

from contextlib import closing

from hashell.client.demo_client import DemoClient
from hashell.demo.cluster import Watcher, configuration
from hashell.demo.nodes import DemoCluster
from hashell.demo.page import page_of
from hashell.demo.run import STICKINESS, TAKEOVER_DELAY
from hashell.demo.supervisor import Supervisor
from hashell.run import run_line
from hashell.session.session import Session
from tests.tidy.sources import ROOT
from tests.web.browser.conftest import Window, running_chromium


PICTURE = ROOT / "man" / "hashell-web.png"


def main() -> None:
    """The browser starts first, so that it does not slow down the failover whose duration the picture shows."""
    with running_chromium() as browser, DemoCluster() as cluster:
        tab = browser.new_page(viewport={"width": 1200, "height": 810})
        cluster.start(TAKEOVER_DELAY)
        survivor = cluster.nodes[1]
        with Supervisor(cluster), page_of(survivor) as link, Watcher(cluster, survivor) as watcher:
            watcher.wait_founded()
            watcher.configure(configuration(cluster.web_port, STICKINESS))
            watcher.wait_idle()
            with closing(DemoClient(survivor.socket)) as client:
                run_line(Session(client), "demo kill node1")
            page = Window(tab, link).open("/")
            page.get_by_text("outage", exact=True).first.wait_for()
            page.screenshot(path=PICTURE)


if __name__ == "__main__":
    main()
