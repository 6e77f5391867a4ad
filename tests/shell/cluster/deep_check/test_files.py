"""Which files are compared, and what is said about them."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.shell.cluster.deep_check.nodes import AGENT, Pair


APP = "primitive app ocf:test:App"
DISK = "primitive disk ocf:test:Filesystem params directory=~/data/\n"


@pytest.fixture
def pair(tmp_path: Path) -> Pair:
    return Pair(tmp_path)


def copy(name: str) -> str:
    return f"node1$ hashell cluster copy ~/{name} node2"


@pytest.mark.parametrize(
    ("text", "name"),
    [
        (APP, "default.conf"),
        (APP, "ocf/resource.d/test/App"),
        (f"{APP} params config=~/a", "a"),
        (f"{APP} params helper=~/a", "a"),
        (f"{APP} params syslog_binary=~/a", "a"),
        (f"{APP} params config_dir=~/d", "d/e/a"),
        (f'{APP} params command="app --config=~/a.conf -v"', "a.conf"),
        (f'{APP} meta compare-files="~/fence_test ~/d/"', "d/e/a"),
        (f'{APP}\ngroup g app meta compare-files="~/*.txt"', "a.txt"),
        (f"{APP}\nrsc_defaults compare-files=~/a", "a"),
    ],
)
def test_the_active_node_is_the_reference_for_a_file_that_differs(pair: Pair, text: str, name: str):
    assert pair.told(text, {name: AGENT}, {name: AGENT}) == []
    differs = f"unknown: ~/{name} has different content on node2 than on node1"
    assert pair.told(text, {name: AGENT}, {name: f"{AGENT}#"}) == [differs, copy(name)]


@pytest.mark.parametrize(
    "setting",
    [
        "pidfile=~/d/a",
        "errlogfile=~/d/a",
        "state=~/d/a",
        "socket_path=~/d/a",
        "device=~/d/a",
        "datadir=~/d",
        "x=/dev/zero",
    ],
)
def test_what_rightly_differs_is_left_out(pair: Pair, setting: str):
    for second in ({}, {"d/a": "2"}):
        assert pair.told(f"{APP} params {setting}", {"d/a": "1"}, second) == []


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (f"{APP} params store=~/data/a", "~/data/a, which may be data"),
        (f"{DISK}{APP} params config=~/data/a", "the files in ~/data on node2, where disk does not run"),
        (f"{APP} params config=~/data/a meta compare-files-except=~/data/", "~/data/, which is in compare-files-ex"),
        ("primitive db ocf:test:redis params config=~/data/a\nclone dbs db", "the content of ~/data/a, because"),
    ],
)
def test_what_cannot_be_compared_is_told_and_never_copied(pair: Pair, text: str, said: str):
    (line,) = pair.told(text, {"data/a": "1"}, {"data/a": "2"})
    assert line.startswith(f"not-checked: {said}")


def test_only_a_missing_file_that_the_start_needs_is_a_failure(pair: Pair):
    assert pair.told(f"{APP} params config=~/a meta compare-files=~/b", {"a": "", "b": ""}, {}) == [
        *("fails: ~/a is missing on node2", copy("a")),
        *("unknown: ~/b is missing on node2", copy("b")),
    ]


def test_a_program_that_is_not_executable_is_named(pair: Pair):
    assert pair.told(f"{APP} params helper=~/a", {"a": "#!"}, {"a": ("#!", 0o644)}) == [
        "unknown: ~/a has mode 644 on node2, but mode 700 on node1",
        "node2$ chmod 700 ~/a",
    ]


def test_a_file_of_the_standby_alone_is_not_copied_to_the_active_node(pair: Pair):
    assert pair.told(f"{APP} meta compare-files=~/d", {"d/a": ""}, {"d/a": "", "d/a~": "", "d/\udcff": ""}) == [
        "unknown: ~/d/\\xff is on node2, but not on node1, where the service runs"
    ]


def test_services_on_two_nodes_get_one_advice_for_a_file_that_they_share(pair: Pair):
    text = f"{APP}\nprimitive other ocf:test:App\nlocation away other 50: node2"
    (found,) = pair.check(text, {"default.conf": "1"}, {"default.conf": "2"}).findings
    assert (found.resources, found.advice) == (("app", "other"), "make sure first that the file of node2 is right")


def test_a_file_for_each_node_only_has_to_exist(pair: Pair):
    text = f"{APP} params 2: rule #uname eq node2 config=~/b params 1: config=~/a"
    assert pair.told(text, {"a": "1"}, {"b": "2"}) == []
    assert pair.told(text, {"a": "1"}, {"a": "1"}) == ["fails: ~/b is missing on node2"]


def test_a_unit_has_its_template_its_drop_ins_and_its_programs(pair: Pair):
    unit = {
        "units/app@.service": "[Service]\nExecStart=~/old\nEnvironmentFile=-~/env\n",
        "units/app@a.service.d/1.conf": "[Service]\nExecStart=\nExecStart=~/new \\\n -v\n",
    }
    more = "units/app@a.service.d/2.conf"
    assert pair.told("primitive app systemd:app@a", {**unit, more: "", "old": "#!", "new": "#!", "env": ""}, unit) == [
        *("fails: ~/new is missing on node2", copy("new")),
        *("unknown: ~/env is missing on node2", copy("env")),
        *(f"unknown: ~/{more} is missing on node2", copy(more), "node2$ systemctl daemon-reload"),
    ]


def test_only_the_value_of_a_secret_counts(pair: Pair):
    text, first = f"{APP} params word=secret:a", {"secrets/a": "one\n"}
    assert pair.told(text, first, {"secrets/a": ("one", 0o400)}) == []
    differs = "unknown: ~/secrets/a has a different value on node2 than on node1"
    assert pair.told(text, first, {"secrets/a": "two\n"}) == [differs, copy("secrets/a")]
    assert pair.told(text, first, {"secrets/b": ""})[:2] == [
        "fails: ~/secrets/a is missing on node2",
        copy("secrets/a"),
    ]


def test_mistakes_in_the_list_are_problems(pair: Pair):
    assert pair.told(f'{APP} meta compare-files="~/typo etc/hosts"', {}, {}) == [
        "unknown: compare-files names ~/typo, which none of the checked nodes has",
        "unknown: 'etc/hosts' in compare-files is not an absolute path",
    ]
