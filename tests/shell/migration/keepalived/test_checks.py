"""Scripts, processes, files and interfaces that keepalived watches, and the scripts that it calls."""

from __future__ import annotations

import shlex

import pytest

from tests.shell.migration.keepalived.files import ADDRESS, block, imported, instance, params, place, script, told


TRACKS = "state MASTER; priority 100; track_script { a }"


def check(lines: str, before: str = "") -> dict[str, str]:
    return params(imported(before + block("vrrp_script a", lines) + instance(TRACKS)), "a")


@pytest.mark.parametrize(
    ("written", "words"),
    [
        (r'"/bin/sh -c \"test -e /run/ready\""', ["/bin/sh", "-c", "test -e /run/ready"]),
        ("\"/bin/sh -c 'a && b | c'\"", ["/bin/sh", "-c", "a && b | c"]),
        ("'/bin/x \"a b\" c'", ["/bin/x", "a b", "c"]),
        ('"/bin/x $HOME * a;b #1 !2" # a comment', ["/bin/x", "$HOME", "*", "a;b", "#1", "!2"]),
        (r'"/bin/x a\\ b \x41\102 ' + "'{print}' ''\"", ["/bin/x", "a b", "AB", "{print}", ""]),
        ("/bin/x dropped", ["/bin/x"]),
    ],
)
def test_a_command_has_the_words_that_keepalived_runs(written: str, words: list[str]):
    assert check(f"script {written}")["command"] == shlex.join(words)


@pytest.mark.parametrize(
    ("written", "command"),
    [
        ("pidof x && exit 0 || exit 1", "pidof x && exit 0 || exit 1"),
        ("[[ -f /down ]] && exit 1 || exit 0", "bash -c '[[ -f /down ]] && exit 1 || exit 0'"),
        ("</dev/tcp/127.0.0.1/22", "bash -c '</dev/tcp/127.0.0.1/22'"),
        ("</run/ready", "</run/ready"),
    ],
)
def test_what_only_a_shell_can_mean_is_run_by_one(written: str, command: str):
    assert check(f'script "{written}"')["command"] == command


@pytest.mark.parametrize(
    ("lines", "timeout"), [("", "1"), ("interval 3", "3"), ("interval 0.5", "0.5"), ("interval 3; timeout 60", "60")]
)
def test_the_timeout_is_the_interval_by_default(lines: str, timeout: str):
    assert check(f"script /bin/a; {lines}")["timeout"] == timeout


def test_the_operations_outlast_the_check():
    text = imported(script("a", "interval 2; timeout 30") + instance(TRACKS)).configuration
    assert "op start interval=0 timeout=50s \\\n\top monitor interval=2s timeout=50s" in text


def test_counts_and_users():
    defaults = block("global_defs", "script_user www staff")
    found = check("script /bin/a; rise 2; fall 3; init_fail")
    assert found.items() >= {"rise": "2", "fall": "3", "init_fail": "true", "default_user": "keepalived_script"}.items()
    assert check("script /bin/a", defaults)["user"] == "www:staff"
    assert check("script /bin/a; user nobody", defaults)["user"] == "nobody"


def test_a_check_for_a_service_comes_with_advice():
    assert "systemd:haproxy" in told(imported(block("vrrp_script a", 'script "killall -0 haproxy"') + instance(TRACKS)))


def test_a_script_below_its_instance_is_left_out_as_in_keepalived():
    made = imported(instance(TRACKS) + script("a"))
    assert "Check" not in made.configuration
    assert "move it above vrrp_instance one" in told(made)


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ("process haproxy", {}),
        ("process haproxy; full_command; quorum 2", {"match": "command", "quorum": "2"}),
        ('process haproxy -f "a b"', {"match": "exact", "arguments": "-f 'a b'"}),
        ("process haproxy -f; param_match initial", {"match": "initial", "arguments": "-f"}),
        ("process haproxy; quorum_max 0", {"quorum": "0", "quorum_max": "0"}),
        ("process haproxy; delay 2; fork_delay 0.5", {"up_delay": "0.5", "down_delay": "2"}),
    ],
)
def test_a_process_is_watched(lines: str, expected: dict[str, str]):
    made = imported(block("vrrp_track_process p", lines) + instance("nopreempt; track_process { p }"))
    assert params(made, "p") == {"process": "haproxy", **expected}
    assert place(made, "check-p=0", "check-p=1", holder="n1") == "n2"


@pytest.mark.parametrize(("weight", "good", "bad"), [("0", "0", "7"), ("0 reverse", "7", "0")])
def test_a_file_without_a_weight_is_a_switch(weight: str, good: str, bad: str):
    file = block("vrrp_track_file f", f"file /run/f; weight {weight}; init_file 1 overwrite")
    made = imported(file + instance("track_file { f }"))
    assert params(made, "f") == {"file": "/run/f", "init_value": "1", "overwrite": "true"}
    assert place(made, f"check-f={bad}", f"check-f={good}", holder="n1") == "n2"
    assert place(made, "", f"check-f={good}", holder="n1") == "n2"


@pytest.mark.parametrize(
    ("lines", "address", "attribute", "node"),
    [
        ("", "", "eth0=0", "n2"),
        ("", "", "eth0=missing", "n1"),
        ("dont_track_primary", "", "eth0=0", "n1"),
        ("", "dev eth1", "eth1=0", "n2"),
        ("", "dev eth1 no_track", "eth1=0", "n1"),
        ("track_interface { eth1 }", "", "eth1=missing", "n2"),
        ("track_interface { eth1 weight -20 }", "", "eth1=0", "n2"),
    ],
)
def test_an_interface_that_is_down(lines: str, address: str, attribute: str, node: str):
    made = imported(instance(f"state MASTER; priority 100; {lines}", addresses=f"192.0.2.10 {address}"))
    assert place(made, f"check-link-{attribute}", "check-link-eth0=1 check-link-eth1=1", holder="n1") == node


def test_each_node_keeps_its_own_interface_and_scripts():
    texts = [
        block("vrrp_script a", f"script /bin/{node}") + instance(f'{TRACKS}; notify_master "/bin/take {node}"', node)
        for node in ("oak", "elm")
    ]
    made = imported(texts[0], texts[1].replace("eth0", "ens3"))
    assert [params(made, ADDRESS, node)["nic"] for node in ("n1", "n2")] == ["eth0", "ens3"]
    assert params(made, "a", "n2")["command"] == "/bin/elm"
    assert params(made, "oak-state", "n2").items() >= {"name": "elm", "notify_master": "/bin/take elm"}.items()


def test_an_instance_without_an_address_still_calls_its_scripts():
    made = imported(instance('notify_master "/bin/take 7" cloud staff; notify_master /bin/late', addresses=""))
    assert (
        params(made, "one-state").items()
        >= {"notify_master": "/bin/take 7", "notify_master_user": "cloud:staff"}.items()
    )
    assert "n1.conf:4: notify_master: keepalived uses the line at n1.conf:3" in told(made)
    assert not made.losses


def test_a_sync_group_has_checks_and_scripts_of_its_own():
    group = block("vrrp_sync_group all", "group { one }; track_script { a }; notify /bin/tell")
    made = imported(script("a") + group + instance("notify /bin/own"))
    assert params(made, "all-state").items() >= {"name": "all", "type": "GROUP", "notify": "/bin/tell"}.items()
    assert "one-state-clone:promote all-state-clone:promote" in made.configuration
    assert place(made, "check-a=0", "check-a=1", holder="n1") == "n2"


@pytest.mark.parametrize(
    ("lines", "device"),
    [
        ("use_vmac", "vrrp.51"),
        ("use_vmac 00:00:5e:00:01:07", "vrrp.51"),
        ("use_vmac outside", "outside"),
        ("use_ipvlan outside", "outside"),
    ],
)
def test_an_interface_that_keepalived_makes_is_replaced_by_the_one_below(lines: str, device: str):
    more = f"virtual_routes {{ 10.1.0.0/16 via 192.0.2.1 dev {device} }}; track_interface {{ {device} }}"
    made = imported(instance(f"virtual_router_id 51; {lines}; {more}", addresses=f"192.0.2.10/24 dev {device}"))
    assert params(made, "ip-192.0.2.10")["nic"] == params(made, "route-10.1.0.0")["device"] == "eth0"
    assert device not in made.configuration
