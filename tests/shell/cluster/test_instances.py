"""One host as the arbiter of many clusters: which daemon is whose, and what a new one gets."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from hashell.client.port import Ended
from hashell.cluster import config_files, instances
from hashell.cluster.config_files import Member, config_text, with_third_vote
from hashell.cluster.instances import Host, host_of, instance_text
from hashell.cluster.service import PLAIN, Service, service_script
from hashell.errors import Refused, Usage
from hashelld.config.file import parse, to_settings
from hashelld.config.instances import collisions
from tests.shell.cluster.frames import answer_with, fact
from tests.shell.cluster.ssh.logins import Login
from tests.shell.memory import Shell


WEB, SECOND = Service("web"), Service("web-2")


def file_of(net: int, port: int | None = None, name: str = "web", more: str = "") -> str:
    """The file of node1 of a pair in this network. All such pairs have one arbiter."""
    nodes = tuple(Member(f"node{at}", (f"10.0.{net}.{at}",)) for at in (1, 2))
    members = (*nodes, Member("third", ("10.0.9.3",), is_arbiter=True, port=port))
    return config_text(cluster=name, members=members, port=5409, folder=Path("/etc/hashell"), own="node1") + more


def printed(files: dict[str, str], *more: str) -> str:
    return "".join((fact("name", "third"), *(fact("file", *file) for file in files.items()), *more))


TWO = {
    "web.toml": instance_text(file_of(1), "third", WEB),
    "web-2.toml": instance_text(file_of(2, 5410), "third", SECOND),
}


def test_clusters_of_one_name_are_told_apart_by_their_nodes() -> None:
    host = host_of(answer_with(printed(TWO)))
    assert [host.service_of(file_of(net)) for net in (1, 2, 3)] == [WEB, SECOND, None]
    assert host.service_of(file_of(1, name="mail")) is None


def test_an_arbiter_with_the_plain_service_is_found_and_a_copy_of_its_file_is_no_instance() -> None:
    plain = file_of(1).replace('name = "node1"', 'name = "third"', 1)
    assert host_of(answer_with(printed({"copy.toml": plain, "hashelld.toml": plain}))).service_of(file_of(1)) == PLAIN
    assert host_of(answer_with(printed({"copy.toml": plain}))).service_of(file_of(1)) is None


@pytest.mark.parametrize(
    ("cluster", "name"),
    [("web", "web-4"), ("broken", "broken-2"), ("hashelld", "hashelld-2"), ("a b/../c", "a-b-c"), ("ö", "cluster")],
)
def test_a_new_instance_takes_no_name_that_has_a_file_or_a_store(cluster: str, name: str) -> None:
    host = host_of(answer_with(printed({**TWO, "broken.toml": "[[["}, fact("store", "web-3"))))
    assert host.new_service(cluster) == Service(name)


def test_a_port_is_free_if_no_file_names_it_and_nothing_listens() -> None:
    host = host_of(answer_with(printed(TWO, fact("port", 5411), fact("port", "*"))))
    assert host.free_port(5409) == 5412
    assert [host.user_of(port, WEB) for port in (5409, 5410, 5411)] == ["", "hashelld@web-2.service", "another program"]
    assert Host().free_port(5409) == 5409


@pytest.mark.parametrize("watchdog", ["", '[watchdog]\ndevice = "/dev/watchdog1"\n', '[watchdog]\nmode = "sbd"\n'])
def test_two_instances_share_no_path_and_have_the_timings_of_their_nodes(watchdog: str) -> None:
    toml = file_of(1, more=f'[log]\nfile = "/var/log/ha.log"\n{watchdog}')
    node = parse(toml, PLAIN.config, "node1")
    configs = [node, *(parse(instance_text(toml, "third", one), one.config, "host") for one in (WEB, SECOND))]
    paths = [
        path
        for config, settings in ((config, to_settings(config, 0)) for config in configs)
        for path in (config.state, config.socket, *config.keys, config.secrets, settings.shims_dir, settings.state_dir)
    ]
    assert len(set(paths)) == len(paths)
    assert "/etc/hashell/web.key" not in paths, "that is the key of the web service"
    assert [config.log_file for config in configs[1:]] == ["", ""]
    assert len({to_settings(config).file_digest for config in configs}) == 1
    assert list(collisions(configs[1], "web")) == []
    assert len(list(collisions(node, "web"))) == 2 + ("device" in watchdog)


def test_an_instance_keeps_its_paths_when_the_cluster_gets_another_file() -> None:
    given = file_of(1, more='[watchdog]\n[log]\nfile = "/var/log/ha.log"\n')
    new, old = (parse(text, WEB.config, "host") for text in (instances.like(TWO["web.toml"], given), TWO["web.toml"]))
    assert (new.node, new.state, new.socket, new.keys, new.log_file) == ("third", old.state, old.socket, old.keys, "")
    assert new.watchdog is not None
    assert new.watchdog.mode == "supervisor"


def test_the_template_is_created_where_it_is_missing(tmp_path: Path) -> None:
    login, script = Login(tmp_path), service_script("start", WEB)
    login.install("hashelld", 'echo "$*"')
    login.install("systemctl", 'echo "$*" >>"$HOME/asked"; [ "$1" != cat ]')
    assert script.values["unit_file"] == "/etc/systemd/system/hashelld@.service"
    assert login.runner.run("node2", script.given(unit_file=tmp_path / "template")).code == 0
    assert (tmp_path / "template").read_text() == "unit --template\n"
    assert (tmp_path / "asked").read_text().splitlines()[1:] == ["daemon-reload", "start hashelld@web.service"]


@pytest.mark.parametrize("verb", ["start", "restart", "enable --now"])
def test_a_start_that_fails_ends_with_what_the_daemon_has_said_in_it(tmp_path: Path, verb: str) -> None:
    login = Login(tmp_path)
    login.install("systemctl", 'case $1 in cat) ;; *) echo "Job failed." >&2; exit 3 ;; esac')
    said = "hashelld: node2 cannot join"
    login.install("journalctl", f'case $* in *--since=@*) printf "%s\\n" "{said}" Failed. ;; esac')
    answer = login.runner.run("node2", service_script(verb))
    without_hint = re.sub(r"; \S+ is not root, and may not use sudo -n \(.*\)$", "", answer.err)
    assert (answer.code, without_hint.splitlines()) == (3, ["Job failed.", said])


@pytest.mark.parametrize(
    ("token", "options", "error", "words"),
    [
        (file_of(3, 5420), "--own third --instance web", Refused, "hashelld@web.service belongs to another cluster"),
        (file_of(3), "--own third", Refused, "Port 5409 .* used by hashelld@web.service.* port = 5411"),
        (file_of(1), "--own third --instance other", Refused, "hashelld@web.service .* belongs to this cluster"),
        (file_of(3), "--own node2 --instance other", Refused, "only an arbiter can be an instance"),
        (file_of(3), "--own third --instance ../x", Usage, "not the name of an instance"),
    ],
    ids=["name", "port", "twice", "node", "path"],
)
def test_a_join_takes_nothing_from_another_cluster(
    token: str, options: str, error: type[Exception], words: str
) -> None:
    shell = Shell()
    shell.programs.answers["sh"] = Ended(code=0, out=printed(TWO))
    with pytest.raises(error, match=words):
        shell.run(f"cluster join {config_files.make_token(token, config_files.new_key())} {options} --force --dry-run")


def test_a_file_gets_another_third_vote_and_keeps_its_comments() -> None:
    pair = with_third_vote(file_of(1)) + "\n# ours\n[quorum]\ntwo_node = true\nwait_for_all = true\n"
    fourth = Member("fourth", ("10.0.9.4",), is_arbiter=True, port=5410)
    with_arbiter = with_third_vote(pair, fourth)
    with_disk = with_third_vote(with_arbiter, disk={"path": "/dev/sdb"})
    configs = [parse(text, PLAIN.config, "node1") for text in (with_arbiter, with_disk, with_third_vote(with_disk))]
    assert [(one.founding.network_arbiter, one.disk and one.disk.path) for one in configs] == [
        ("fourth", None),
        (None, "/dev/sdb"),
        (None, None),
    ]
    assert configs[0].nodes[-1].port == 5410
    assert "# ours" in with_arbiter
    assert "# ours" in with_disk
    assert with_third_vote(with_arbiter, fourth) == with_arbiter
