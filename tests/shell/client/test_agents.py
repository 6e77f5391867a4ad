"""Installed agents: how they are found, and how their meta-data is read and cached."""

from __future__ import annotations

import os
import pwd
from pathlib import Path

import pytest

from hashell.client.agents import InstalledAgents, Places, default_places
from hashell.client.programs import LocalPrograms
from hashell.errors import Refused
from hashell.main import main
from hashell.run import run_line
from hashell.session.session import Session
from hashelld.model.resource import Agent
from tests.agents.build import agent
from tests.shell.grammar.scene import session_of


SCRIPT = """#!/bin/sh
echo asked >> "$(dirname "$0")/.asked"
echo '<resource-agent name="A" version="{version}"><shortdesc>Title</shortdesc></resource-agent>'
"""


def program(path: Path, text: str = "#!/bin/sh\n", mode: int = 0o755) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(mode)
    return path


@pytest.fixture
def places(tmp_path: Path) -> Places:
    ocf = tmp_path / "ocf" / "resource.d"
    program(ocf / "heartbeat" / "Thing", SCRIPT.format(version="1"))
    program(ocf / "heartbeat" / "Silent")
    program(ocf / "heartbeat" / "Broken", "#!/bin/sh\nexit 1\n")
    program(ocf / "heartbeat" / ".ocf-shellfuncs")
    program(ocf / "heartbeat" / "README", mode=0o644)
    program(ocf / "acme" / "Thing")
    program(ocf / "acme" / "Rocket")
    program(ocf / "pacemaker" / "Only")
    program(tmp_path / "init.d" / "httpd")
    program(tmp_path / "ha.d" / "IPaddr")
    program(
        tmp_path / "sbin" / "fence_x", '#!/bin/sh\n[ "$*" = "-o metadata" ] && echo "<resource-agent name=\'x\'/>"\n'
    )
    program(tmp_path / "sbin" / "other")
    program(tmp_path / "external" / "ipmi")
    program(tmp_path / "systemctl")
    program(tmp_path / "units" / "web.service", mode=0o644)
    program(tmp_path / "units" / "pg@.service", mode=0o644)
    program(tmp_path / "units" / "a.socket", mode=0o644)
    return Places(
        ocf_root=tmp_path / "ocf",
        init_scripts=tmp_path / "init.d",
        heartbeat_scripts=tmp_path / "ha.d",
        fence_agents=tmp_path / "sbin",
        external_plugins=tmp_path / "external",
        systemctl=tmp_path / "systemctl",
        unit_folders=(tmp_path / "units", tmp_path / "absent"),
        cache=tmp_path / "cache",
    )


def test_the_shell_also_runs_an_agent_without_a_first_line_with_a_home(places):
    text = """set -u; echo "<resource-agent name='A'><shortdesc>$HOME</shortdesc></resource-agent>"\n"""
    program(places.ocf_root / "resource.d/acme/Bare", text)
    here, bare, home = InstalledAgents(places), Agent("ocf", "acme", "Bare"), pwd.getpwuid(os.geteuid()).pw_dir
    assert here.metadata(bare).shortdesc == home
    assert home in LocalPrograms().run_agent(here.call(bare, "monitor", "bare", {})).out


def test_installed_agents_are_listed(places):
    here = InstalledAgents(places)
    assert here.providers() == ("heartbeat", "pacemaker", "hashell", "acme")
    assert here.types("ocf", "heartbeat") == ("Broken", "Silent", "Thing")
    assert here.types("ocf", "hashell") == (
        "Address",
        "Check",
        "Dummy",
        "Process",
        "Stateful",
        "Tick",
        "Track",
        "Url",
        "Vrrp",
        "WebServer",
    )
    assert "Rocket" in here.types("ocf")
    assert here.types("lsb") == ("httpd",)
    assert here.types("heartbeat") == ("IPaddr",)
    assert here.types("stonith") == ("external/ipmi", "fence_x")
    assert here.types("systemd") == ("a.socket", "pg@", "web")
    assert here.types("service") == ("a.socket", "httpd", "pg@", "web")
    assert here.types("upstart") == ()
    assert Agent("ocf", "acme", "Rocket") in here.agents()
    assert all(a.standard == "lsb" for a in here.agents("lsb"))


def test_the_agents_of_this_package_are_always_there(tmp_path):
    nothing = tmp_path / "nothing"
    here = InstalledAgents(
        Places(
            ocf_root=nothing,
            init_scripts=nothing,
            heartbeat_scripts=nothing,
            fence_agents=nothing,
            external_plugins=nothing,
            systemctl=nothing,
        )
    )
    assert {a.provider for a in here.agents()} == {"hashell"}


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("Thing", "ocf:heartbeat:Thing"),
        ("ocf:Thing", "ocf:heartbeat:Thing"),
        ("acme:Thing", "ocf:acme:Thing"),
        ("Rocket", "ocf:acme:Rocket"),
        ("Only", "ocf:pacemaker:Only"),
        ("Tick", "ocf:hashell:Tick"),
        ("fence_x", "stonith:fence_x"),
        ("external/ipmi", "stonith:external/ipmi"),
        ("ocf:nobody:Absent", "ocf:nobody:Absent"),
        ("systemd:anything", "systemd:anything"),
        ("stonith:fence_y", "stonith:fence_y"),
        ("lsb:httpd", "lsb:httpd"),
    ],
)
def test_names_are_resolved_to_agents(places, text, expected):
    assert InstalledAgents(places).resolve(text) == agent(expected)


@pytest.mark.parametrize(
    "text",
    [
        "",
        "Absent",
        "fence_y",
        "external/y",
        "nobody:Thing",
        "ocf:Absent",
        "systemd:",
        "ocf:::Thing",
        "ocf:a:",
        "../heartbeat/Thing",
        "acme:../heartbeat/Thing",
        ".ocf-shellfuncs",
        "README",
        "_daemons",
        ":",
    ],
)
def test_unknown_names_are_not_resolved(places, text):
    assert InstalledAgents(places).resolve(text) is None


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("systemd:web", True),
        ("systemd:web.service", True),
        ("systemd:pg@14", True),
        ("systemd:pg@14.1.service", True),
        ("systemd:pg@", False),
        ("systemd:pg@14.socket", False),
        ("systemd:a.socket", True),
        ("service:a.socket", True),
        ("systemd:a", False),
        ("systemd:nope", False),
        ("service:httpd", True),
        ("lsb:httpd", True),
        ("lsb:web", False),
        ("ocf:acme:Rocket", True),
    ],
)
def test_an_agent_is_known_to_be_installed_or_not(places, name, expected):
    assert InstalledAgents(places).is_installed(agent(name)) is expected


def test_metadata_is_cached_until_the_agent_changes(places):
    thing = places.ocf_root / "resource.d" / "heartbeat" / "Thing"
    asked = thing.with_name(".asked")
    for _ in range(2):
        metadata = InstalledAgents(places).metadata(agent("ocf:heartbeat:Thing"))
        assert metadata is not None
        assert (metadata.version, metadata.shortdesc) == ("1", "Title")
    assert asked.read_text() == "asked\n"
    program(thing, SCRIPT.format(version="2"))
    os.utime(thing, ns=(1, 1))
    found = InstalledAgents(places).metadata("Thing")
    assert found is not None
    assert found.version == "2"


def test_a_damaged_cache_is_ignored(places):
    assert InstalledAgents(places).metadata("Thing") is not None
    assert places.cache is not None
    for kept in places.cache.iterdir():
        kept.write_bytes(b'{"agent": 5')
    assert InstalledAgents(places).metadata("Thing") is not None


def test_a_cache_that_cannot_be_written_is_ignored(places, tmp_path):
    assert places.cache is not None
    places.cache.write_text("a file in its place")
    assert InstalledAgents(places).metadata("Thing") is not None


@pytest.mark.parametrize(
    "name",
    [
        "ocf:heartbeat:Silent",
        "ocf:heartbeat:Broken",
        "ocf:heartbeat:Absent",
        "systemd:web",
        "stonith:external/ipmi",
        "ocf:heartbeat:README",
        "ocf:heartbeat:../acme/Thing",
        "Absent",
    ],
)
def test_agents_without_metadata(places, name):
    here = InstalledAgents(places)
    assert here.metadata(name) is None
    assert here.metadata(agent(name)) is None


def test_a_fencing_agent_describes_itself(places):
    metadata = InstalledAgents(places).metadata("fence_x")
    assert metadata is not None
    assert metadata.agent == "x"


def test_a_device_that_is_tested_by_hand_gets_only_its_own_parameters(places):
    given = {"action": "reboot", "pcmk_host_list": "node3", "user": "u"}
    call = InstalledAgents(places).call(agent("stonith:fence_x"), "monitor", "x", given)
    assert call is not None
    assert call.text == "action=monitor\nuser=u\n"


@pytest.mark.parametrize("name", ["fence_x", "external/ipmi"])
def test_testing_a_device_by_hand_never_switches_anything(places, name):
    here, device = InstalledAgents(places), agent(f"stonith:{name}")
    for operation in ("stop", "off", "on", "reboot", "promote", "demote", "status", "cycle"):
        assert here.call(device, operation, "x", {"user": "u"}) is None
    for verb in ("off", "on", "reboot", "reset", "cycle", "diag"):
        assert here.call(device, "monitor", "x", {"pcmk_monitor_action": verb}) is None
    assert here.call(device, "start", "x", {"user": "u\naction=off"}) is None


def test_starting_a_device_by_hand_only_checks_that_it_works(places):
    here = InstalledAgents(places)
    call = here.call(agent("stonith:fence_x"), "start", "x", {"user": "u", "pcmk_monitor_action": "list"})
    assert call is not None
    assert call.text == "action=list\nuser=u\n"
    plugin = here.call(agent("stonith:external/ipmi"), "start", "x", {"hostname": "n2", "action": "off"})
    assert plugin is not None
    assert plugin.command[1:] == ("status",)
    assert plugin.environment["hostname"] == "n2"
    assert "action" not in plugin.environment
    assert here.call(agent("stonith:external/ipmi"), "validate-all", "x", {}) is None


def test_completion_shows_the_titles_of_agents_whose_metadata_was_read(places):
    program(places.ocf_root / "resource.d/acme/Made", SCRIPT.replace("Title", "'$(echo Title)'"))
    here = InstalledAgents(places)
    assert here.title("ocf:acme:Made") == ""
    here.metadata("Made")
    assert here.title("ocf:acme:Made") == "Title"
    assert InstalledAgents(places).title("ocf:acme:Made") == "Title"


def test_titles_are_read_from_the_files_without_running_an_agent(places):
    program(places.fence_agents / "fence_y", 'opt = {"shortdesc": "No"}\ndocs["shortdesc"] = "A switch"\n')
    program(places.external_plugins / "box", 'getinfo-devname)\n\techo "A box"\n')
    program(places.init_scripts / "httpd", "# Short-Description:  A web server\n")
    program(places.unit_folders[0] / "web.service", "[Unit]\nDescription=The site\n")
    program(places.ocf_root / "resource.d/acme/Late", "<resource-agent><parameters><shortdesc>No</shortdesc>")
    titles = {name: InstalledAgents(places).title(name) for name in InstalledAgents(places).offered()}
    names = (
        "ocf:heartbeat:Thing",
        "stonith:fence_y",
        "stonith:external/box",
        "lsb:httpd",
        "systemd:web",
        "ocf:acme:Late",
    )
    assert [titles[name] for name in names] == ["Title", "A switch", "A box", "A web server", "The site", ""]
    assert not (places.ocf_root / "resource.d/heartbeat/.asked").exists()


def run_with(places, line):
    session = session_of("node n1")
    return run_line(Session(session.client, agents=InstalledAgents(places)), line).outcome


def test_ra_list_describes_every_agent_at_first_use(places):
    program(places.ocf_root / "resource.d/heartbeat/Made", SCRIPT.replace("Title", "'$(echo Computed)'"))
    assert dict(run_with(places, "ra list ocf heartbeat").rows) == {
        "ocf:heartbeat:Broken": "(its metadata cannot be read)",
        "ocf:heartbeat:Made": "Computed",
        "ocf:heartbeat:Silent": "(its metadata cannot be read)",
        "ocf:heartbeat:Thing": "Title",
    }


@pytest.mark.parametrize("line", ["configure primitive x ocf:heartbeat:Broken", "ra info Broken"])
def test_an_agent_whose_metadata_fails_is_not_called_missing(places, line):
    with pytest.raises(
        Refused, match=r"(?s)is installed, but its meta-?data cannot be read.*argument meta-data"
    ) as told:
        run_with(places, line)
    assert "did you mean" not in str(told.value)


@pytest.mark.needs("stonith")
def test_the_null_plugin_is_accepted_with_a_warning_and_can_be_run(tmp_path, capsys):
    cib = str(tmp_path / "cib.crm")
    assert main(["--cib", cib, "configure", "primitive", "f", "stonith:null", "hostlist=n1"]) == 0
    assert "only for tests" in capsys.readouterr().err
    call = InstalledAgents(Places()).call(agent("stonith:null"), "monitor", "f", {"hostlist": "n1"})
    assert LocalPrograms().run_agent(call).code == 0
    assert main(["--cib", cib, "configure", "primitive", "g", "stonith:suicide"]) == 1
    assert "cannot fence a lost node" in capsys.readouterr().err


def test_agents_of_other_classes_are_called_by_hand_as_the_daemon_calls_them(places):
    here = InstalledAgents(places)
    script = here.call(agent("lsb:httpd"), "monitor", "x", {})
    assert script is not None
    assert script.command == (str(places.init_scripts / "httpd"), "status")
    old = here.call(agent("heartbeat:IPaddr"), "start", "x", {"2": "eth0", "1": "10.0.0.9"})
    assert old is not None
    assert old.command == (str(places.heartbeat_scripts / "IPaddr"), "10.0.0.9", "eth0", "start")
    unit = here.call(agent("systemd:web"), "monitor", "x", {})
    assert unit is not None
    assert "web.service" in unit.command
    assert here.call(agent("lsb:httpd"), "promote", "x", {}) is None
    assert here.call(agent("systemd:nope"), "start", "x", {}) is None


@pytest.mark.parametrize(
    ("name", "text", "code"), [("lsb:httpd", "exit 3", 7), ("heartbeat:IPaddr", "echo running", 0)]
)
def test_their_answers_are_understood(places, name, text, code):
    folder = places.init_scripts if name.startswith("lsb") else places.heartbeat_scripts
    program(folder / name.partition(":")[2], f"#!/bin/sh\n{text}\n")
    call = InstalledAgents(places).call(agent(name), "monitor", "x", {})
    assert call is not None
    assert LocalPrograms().run_agent(call).code == code


def test_agents_are_where_the_daemon_runs_them(tmp_path: Path) -> None:
    config = tmp_path / "hashelld.toml"
    assert default_places({}, str(config)).ocf_root == Path("/usr/lib/ocf")
    config.write_text("[agents]\nocf_root = '/opt/ocf'\n")
    assert default_places({}, str(config)).ocf_root == Path("/opt/ocf")
    assert default_places({"OCF_ROOT": "/srv/ocf"}, str(config)).ocf_root == Path("/srv/ocf")


def test_the_mounts_and_targets_of_packages_are_accepted_but_not_offered(tmp_path: Path):
    own, packaged = tmp_path / "etc/systemd/system", tmp_path / "lib/systemd/system"
    for folder, names in ((own, ["srv.mount"]), (packaged, ["dev-mqueue.mount", "basic.target", "ssh.socket"])):
        folder.mkdir(parents=True)
        for name in names:
            (folder / name).touch()
    agents = InstalledAgents(Places(systemctl=Path("/bin/true"), unit_folders=(own, packaged)))
    offered = {name for name in agents.offered() if name.startswith("systemd:")}
    assert offered == {"systemd:srv.mount", "systemd:ssh.socket"}
    assert agents.is_installed(Agent("systemd", "", "basic.target"))
