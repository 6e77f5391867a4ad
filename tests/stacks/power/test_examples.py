"""A pair fences with the device that the help shows, also on a bad day. The tests of a product share their lab."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from hashell.distributions import customs_of, own_os_release
from tests.labs.stacks.servers import HashelldLab
from tests.labs.waiting import let_pass
from tests.stacks.power.api import Api
from tests.stacks.power.examples import TOPICS, commands_of, failover, freeze, problems, type_in, without_device
from tests.stacks.power.products import NEEDS, Libvirt, Redfish


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, *NEEDS)]
REBOOT = ["off node2", "on node2"]


@pytest.fixture(scope="module", params=TOPICS, ids=TOPICS.get)
def configured(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Api]:
    with without_device(tmp_path_factory.mktemp("power")) as lab, request.param(lab) as api:
        install, add, check = commands_of(api)
        if isinstance(api, Libvirt):
            api.trust()
        else:
            api.append_on_nodes(customs_of(own_os_release()).ca_file, api.ca)
        type_in(lab, install)
        type_in(lab, add)
        if isinstance(api, Redfish):
            type_in(lab, add.replace("node2", "node1"))
        type_in(lab, check)
        yield api


@pytest.fixture(scope="module")
def failed_before(configured: Api, request: pytest.FixtureRequest) -> int:
    """How many tests had failed when this lab was made."""
    return request.session.testsfailed


@pytest.fixture
def api(configured: Api, failed_before: int, request: pytest.FixtureRequest) -> Iterator[Api]:
    lab, machines = configured.lab, configured.machines
    if request.session.testsfailed > failed_before and not lab.is_idle(*lab.names):
        pytest.skip("an earlier test has failed, and has left the cluster in disorder")
    lab.await_idle(*lab.names)
    yield configured
    configured.login_s, configured.machines = 0, machines
    print(lab.logs())  # pytest shows this if the test fails.


def test_if_the_nodes_fence_each_other_node1_wins(api):
    with failover(api):
        api.lab.cut("node2")
    assert api.switched == REBOOT


def test_a_login_may_take_ten_seconds(api):
    with failover(api):
        api.login_s = 10
        freeze(api.lab, "node2")
    assert api.switched == REBOOT


@pytest.mark.parametrize("configured", [Redfish], indirect=True, ids=TOPICS.get)
def test_start_and_monitor_have_time_for_several_slow_logins(api):
    api.login_s = 10
    type_in(api.lab, "--yes --wait resource restart fence-node2")
    api.lab.await_idle(*api.lab.names)
    assert [one for node in api.lab.status("node1").nodes for one in node.status.failures] == []


def test_a_machine_that_is_off_is_fenced_when_the_api_returns_after_a_minute(api):
    with failover(api), api.away():
        api.lab.cut_power("node2")
        let_pass(60)
        assert api.lab.network.holders() == []
    assert api.switched == ["on node2"]


def test_the_check_names_a_wrong_password_or_key(api):
    with api.refusing():
        assert "answers, but the login fails" in problems(api.lab)


def test_the_check_names_an_unknown_machine(api):
    api.machines = {plug: node for plug, node in api.machines.items() if node != "node2"}
    assert api.plug.format(2) in problems(api.lab)


def test_an_unknown_certificate_or_host_key_is_refused(api):
    cause = "host key" if isinstance(api, Libvirt) else "certificate that this node does not accept"
    with api.untrusted():
        assert cause in problems(api.lab)
