"""What a user writes into the configuration gives agents neither root's rights nor secrets."""

from __future__ import annotations

import pwd
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.e2e.rights.own_files import with_files
from tests.labs.loopback import Daemon, LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "group:haclient")]

LIMIT_S = 120.0
SECRET = "hush-of-the-bmc"
TELLING = """\
#!/bin/sh
case $1 in
meta-data) exit 1 ;;
monitor) [ -e {told} ] && exit 0 || exit 7 ;;
stop) exit 0 ;;
esac
export debug=$LD_DEBUG
unset LD_DEBUG
{{ env; echo "uid=$(id -u)"; echo "groups=$(id -G)"; grep SigIgn /proc/self/status; echo "input=$(cat)"; }} >{told}.$$
mv {told}.$$ {told}
"""


@pytest.fixture
def folder(daemon: Daemon) -> Iterator[Path]:
    """A folder that everybody may write, with the program `agent`. That writes what it was given into `told`."""
    secret = daemon.folder / "secrets" / "bmc"
    secret.touch(mode=0o600)
    secret.write_text(SECRET)
    with tempfile.TemporaryDirectory(dir=daemon.folder.parent) as name:
        made = Path(name)
        made.chmod(0o1777)
        (made / "agent").write_text(TELLING.format(told=made / "told"))
        (made / "agent").chmod(0o755)
        yield made
        daemon.shell("--force", "configure", "delete", "a")


def alert(daemon: Daemon, folder: Path, more: str, value: str = "") -> None:
    """Configure the agent as an alert, and give it something to tell."""
    name = f"of-{folder.name}"
    text = f"configure alert a {folder}/agent select attributes {{ {name} }} {more}\n"
    daemon.shell("--force", "-f", "-", text=f"{text}node status-attr node1 set {name} {value or 1}\n").ok()


def told(folder: Path) -> dict[str, str]:
    wait_until((folder / "told").exists, LIMIT_S, "the agent has run")
    lines = (folder / "told").read_text().replace(":\t", "=").splitlines()
    return {name: value for name, _, value in (line.partition("=") for line in lines)}


def test_the_attributes_of_an_alert_reach_no_process_of_root(daemon: Daemon, folder: Path) -> None:
    closed = folder / "closed"
    closed.mkdir(mode=0o700)
    many = " ".join(f"long{number}={'ü' * 1000}" for number in range(40))  # More than a pipe usually holds.
    alert(daemon, folder, f"attributes LD_DEBUG=libs LD_DEBUG_OUTPUT={closed}/x {many}")
    given = told(folder)
    assert list(closed.iterdir()) == []
    assert (given["debug"], given["long39"], given["input"]) == ("libs", "ü" * 1000, "")
    assert given["uid"] == str(pwd.getpwnam("hacluster").pw_uid)
    assert "0" not in given["groups"].split()
    assert int(given["SigIgn"], 16) & (1 << 12 | 1 << 24) == 0, "SIGPIPE and SIGXFSZ have their usual effects"


def test_without_hacluster_access_rights_keep_alerts_from_root(folder: Path, tmp_path: Path) -> None:
    cluster = LoopbackCluster(tmp_path, ("node1",))
    cluster.addresses["node1"] += "0"  # The daemon of the other tests has the first address.
    with cluster:
        node = cluster["node1"]
        node.prefix = with_files(tmp_path / "etc", {"passwd": "root:x:0:0::/:/bin/sh\n"})
        cluster.start()
        node.shell("--force", "configure", "property", "enable-acl=true").ok()
        alert(node, folder, "")
        assert told(folder)["uid"] == "65534"


def test_an_alert_agent_that_others_can_change_is_not_run(daemon: Daemon, folder: Path) -> None:
    (folder / "agent").chmod(0o777)
    alert(daemon, folder, "")

    def is_refused() -> bool:
        return f"{folder}/agent: other users can change it" in daemon.log.read_text()

    wait_until(lambda: is_refused() or (folder / "told").exists(), LIMIT_S, "the alert is over")
    assert not (folder / "told").exists()


def test_nothing_that_an_alert_gets_refers_to_a_secret(daemon: Daemon, folder: Path) -> None:
    alert(daemon, folder, "attributes X=secret:bmc to secret:bmc", "secret:bmc")
    given = told(folder)
    assert [given[name] for name in ("X", "CRM_alert_recipient", "CRM_alert_attribute_value")] == ["secret:bmc"] * 3


def test_only_the_parameters_of_a_resource_refer_to_secrets(daemon: Daemon, folder: Path) -> None:
    start = "op start timeout=120s op_meta y=secret:bmc op monitor enabled=false"
    text = f"configure primitive a ocf:hashell:Check params command={folder}/agent x=secret:bmc {start}\n"
    daemon.shell("--force", "-f", "-", text=text).ok()
    given = told(folder)
    assert given["OCF_RESKEY_CRM_meta_y"] == "secret:bmc"
    assert [name for name, value in given.items() if SECRET in value] == ["OCF_RESKEY_x"]
