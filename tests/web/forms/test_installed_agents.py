"""Every agent that is installed on this machine has a form that works."""

from __future__ import annotations

from collections.abc import Iterator
from urllib.parse import unquote

import pytest

from hashell.client.agents import InstalledAgents
from hashelld.model.agents.metadata import Parameter
from tests.web.forms.filling import Filling
from tests.web.pages.scene import Reader
from tests.web.server.site import Cluster, Site


pytestmark = [pytest.mark.slow, pytest.mark.needs("pacemaker:Dummy", "fence_ipmilan")]


class ListedOnce(InstalledAgents):
    """Nothing is installed during a test, so the folders need not be searched again for each of hundreds of forms."""

    def __init__(self) -> None:
        super().__init__()
        self._offered = tuple(super().offered())

    def offered(self) -> Iterator[str]:
        return iter(self._offered)


def example(parameter: Parameter) -> str:
    by_type = {"integer": "1", "second": "1", "boolean": "true"}.get(parameter.type, "192.0.2.1")
    return parameter.values[0] if parameter.values else by_type


@pytest.mark.release
@pytest.mark.parametrize("kind", ["resource", "device"])
def test_the_form_adds_it_and_an_unchanged_edit_commits_nothing(kind: str) -> None:
    agents = ListedOnce()
    with Site(Cluster("node node1\nproperty stonith-enabled=false\n"), agents=agents) as site:
        browser = site.browser()
        links = [one for one in Reader(browser.get(f"/add/{kind}").text).links if one.startswith("/add/resource/")]
        assert len(links) > 50
        for address in links:
            form = Filling(browser, address, {"id": "new", "instance": "main", "option.target-role": "Stopped"})
            metadata = agents.metadata(unquote(address.rpartition("/")[2]))
            if metadata:
                for one in metadata.parameters:
                    assert one.deprecated or f"params.{one.name}" in form.fields, address
                    form.fields |= {key: example(one) for key in form.required if key == f"params.{one.name}"}
            if "params.ssl_secure" in form.fields:  # Some devices are refused without TLS.
                form.fields["params.ssl_secure"] = "true"
            if "meta-data cannot be read" in form.seen:
                form.fields["force"] = "yes"
            assert form.run().startswith("Done"), (address, form.errors())
            before = site.cluster.serial
            assert "Nothing to change" in Filling(browser, "/edit/new").run(), address
            assert site.cluster.serial == before
            assert "Done" in browser.post("/run", command="configure delete new").text


def test_a_promotable_clone_gets_a_monitor_for_each_role_and_notifications() -> None:
    with Site(agents=InstalledAgents()) as site:
        answers = {"id": "db", "container": "as a promotable clone"}
        form = Filling(site.browser(), "/add/resource/ocf:pacemaker:Stateful", answers)
        assert "promotable db-clone db meta notify=true" in form.command()
        form.save()
        roles = {one.option("role") for one in site.cluster.cib.find("db").operations if one.interval_ms}
        assert roles == {None, "Promoted"}
