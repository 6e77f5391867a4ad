"""Opens every page of `hashell web` on the Pacemaker of this host, stops and starts a resource, and uses the forms.

Not a test by itself: it is run on a host of `PacemakerCluster`.
"""

from __future__ import annotations

import subprocess
import sys

from tests.web.forms.filling import Filling
from tests.web.pages.scene import PAGES, Reader
from tests.web.server.site import Browser, hashell_web


def main() -> None:
    with hashell_web("--cluster", "pacemaker") as (_web, browser):
        for address in PAGES:
            answer = browser.get(address)
            assert answer.status == 200, (address, answer.text)
        stream = browser.live("/resource/web")
        for verb, seen in (("stop", "web is stopped"), ("start", "web runs on node1")):
            command = f"resource {verb} web"
            assert "The cluster would" in browser.post("/question", command=command).text
            assert "Done" in browser.post("/run", command=command).text
            stream.until(seen)
        stream.close()
        use_forms(browser)


def use_forms(browser: Browser) -> None:
    """Pacemaker gives each value an id, and keeps no log that could tell who has changed what."""
    for address in Reader(browser.get("/configuration").text).links:
        if address.startswith(("/edit/", "/settings/")):
            assert "Nothing to change" in Filling(browser, address).run(), address
    new = {"id": "formed", "params.passwd": "zebra-1", "container": "as a clone"}
    Filling(browser, "/add/resource/ocf:pacemaker:Dummy", new).save()
    Filling(browser, "/add/location/formed-clone", {"rule.1.text": "5: #uname eq node1"}).save()
    late = Filling(browser, "/edit/formed", {"params.fake": "late"})
    Filling(browser, "/edit/formed", {"params.fake": "early", "operation.1.interval": "15s"}).save()
    assert "since you opened this form" in late.run()
    assert "zebra" not in late.seen
    xml = subprocess.run(["cibadmin", "--query"], capture_output=True, text=True, check=True).stdout
    assert all(word in xml for word in ('"early"', '"zebra-1"', '"15s"', '"formed-clone-by-rule"')), xml
    for value in ("7", ""):
        Filling(browser, "/settings/property", {"option.batch-limit": value}).save()
    deletion = Reader(browser.get("/edit/formed-clone").text).commands[-1]
    assert "Done" in browser.post("/run", command=deletion).text
    assert browser.get("/edit/formed").status == 404


if __name__ == "__main__":
    sys.exit(main())
