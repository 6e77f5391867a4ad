"""What an import writes is exported and imported again without a change, or the export is refused."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.errors import Refused
from hashell.migration.export.keepalived_scripts import quoted
from hashell.migration.keepalived.scripts import split
from tests.shell.migration.changes import SAMPLES
from tests.shell.migration.keepalived.files import block, imported, instance, script
from tests.shell.migration.leave import export


def sample(name: str) -> list[str]:
    return [path.read_text() for path in sorted((SAMPLES / "keepalived" / name).glob("*.conf"))]


def pair(check: str, first: str, second: str) -> list[str]:
    return [check + instance(f"{lines}; track_script {{ a }}") for lines in (first, second)]


QUOTES = block("vrrp_script a", r"""script "/bin/sh -c \"test -e '/a b'\""; interval 0.5; user www staff""")
FILES = {
    **{name: sample(name) for name in ("cloud-without-address", "switch-files")},
    "one-file": pair(script("a", "weight 2; init_fail"), "state MASTER; priority 101", "")[:1],
    "limits": pair(script("a", "weight -200"), "priority 100; state MASTER", "priority 90"),
    "equal": pair(script("a"), "", ""),
    "equal-nopreempt": pair(script("a"), "nopreempt", "nopreempt"),
    "owner": pair(script("a"), "priority 255", "priority 100"),
    "reverse": pair(script("a", "weight 0 reverse"), "priority 110; nopreempt", "nopreempt"),
    "refresh": pair(script("a"), "priority 110; garp_master_refresh 4", "garp_master_refresh 4"),
    "repeat": pair(script("a"), "priority 110; garp_master_delay 10", "garp_master_repeat 3; garp_master_delay 0"),
    "quotes": pair(QUOTES, "priority 110", ""),
    "one-node-checks": [pair(script("a", "weight -20"), "priority 110", "")[0], instance()],
}


@pytest.mark.parametrize("name", FILES)
def test_the_configuration_comes_back(tmp_path: Path, name: str):
    before = imported(*FILES[name])
    said = export(tmp_path, "keepalived", before.toml, before.configuration)
    again = imported(*((tmp_path / "left" / node / "keepalived.conf").read_text() for node in ("n1", "n2")))
    assert sorted(again.configuration.splitlines()) == sorted(before.configuration.splitlines())
    assert not [line for line in said.warnings if not line.startswith(("hashelld.toml", "keepalived.conf"))]


@pytest.mark.parametrize(
    "text",
    [
        block("vrrp_sync_group all", "group { one }; notify /bin/tell") + instance(),
        block("track_file f", "file /run/f") + instance("track_file { f }"),
    ],
)
def test_what_would_not_come_back_is_refused(tmp_path: Path, text: str):
    made = imported(text)
    with pytest.raises(Refused, match="cannot be exported"):
        export(tmp_path, "keepalived", made.toml, made.configuration)


@pytest.mark.parametrize("command", ["a | b", 'echo "$X" \\\\ # it\'s', "A=1 b"])
def test_a_command_that_needs_a_shell_gets_one(command: str):
    assert split(*split(quoted(command))) == ["/bin/sh", "-c", command]
