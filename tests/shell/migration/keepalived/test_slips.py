"""Files with a brace too few or too many, instances that only one node has, and default routes."""

from __future__ import annotations

import pytest

from tests.shell.migration.keepalived.files import block, imported, instance, params, script, told


def test_a_brace_right_behind_a_quoted_command_closes_its_block() -> None:
    made = imported('vrrp_script up { script "/bin/up"}\n' + instance("track_script {up}"))
    assert params(made, "up")["command"] == "/bin/up"
    assert not made.losses


def test_an_instance_in_an_open_block_is_an_error_that_names_the_block() -> None:
    (error,) = imported("global_defs {\n" + instance()).errors
    assert error.startswith("n1.conf:2: vrrp_instance one is inside global_defs at n1.conf:1")


def test_a_missing_last_brace_is_told() -> None:
    assert "n1.conf:1: vrrp_instance: a closing brace is missing" in told(imported(instance().removesuffix("}\n")))


@pytest.mark.parametrize("lines", ["track_script { up }", "notify_master /bin/go"])
@pytest.mark.parametrize("before", ["authentication {", "}"])
def test_a_check_or_script_in_the_wrong_block_is_lost(before: str, lines: str) -> None:
    made = imported(script("up") + instance().removesuffix("}\n") + f"{before}\n{lines}\n}}\n")
    assert ["look at the braces" in loss for loss in made.losses] == [True]


def test_an_instance_that_one_file_lacks_is_told() -> None:
    made = imported(instance() + instance(name="two", addresses="192.0.2.11"), instance())
    assert "vrrp_instance two: it can never move to n2" in told(made)


@pytest.mark.parametrize(
    ("route", "name", "wanted"),
    [
        ("default via 192.0.2.1", "route-default", {"destination": "default", "family": "ip4"}),
        ("default via 2001:db8::1", "route-default", {"destination": "::/0"}),
        ("default6 dev eth0", "route-default6", {"destination": "::/0"}),
    ],
)
def test_a_default_route_has_its_address_family(route: str, name: str, wanted: dict[str, str]) -> None:
    assert wanted.items() <= params(imported(instance(block("virtual_routes", route))), name).items()
