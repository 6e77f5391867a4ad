"""`hashell schema`. `tests/shell/test_every_command.py` checks the answer of every command against it."""

from __future__ import annotations

import json
import subprocess
import sys

import pytest
from jsonschema import Draft202012Validator, ValidationError

from hashell.views.schema import whole_schema
from tests.labs.loopback import environment
from tests.shell.data.schema import check_schema


@pytest.mark.gate
def test_it_needs_no_cluster_and_no_web_extra(tmp_path):
    code = "import sys; sys.modules['tornado'] = None; from hashell.entry import entry; entry()"
    command = [sys.executable, "-c", code, "--socket", str(tmp_path / "none"), "schema"]
    done = subprocess.run(command, capture_output=True, text=True, check=True, env=environment())
    assert json.loads(done.stdout) == whole_schema()
    Draft202012Validator.check_schema(json.loads(done.stdout))


@pytest.mark.parametrize(
    "line",
    [
        "status",
        "configure show xml",
        "configure show nosuch",
        "configure primitive web Dummy",
        "resource stop web --dry-run",
        "pcs status query resource nosuch exists",
        "--nosuch",
    ],
)
def test_what_the_program_prints_fits(run, line):
    _, out, err = run("--json", *line.split())
    check_schema(json.loads(out or err))


def test_the_lines_of_a_simulation_fit(run, tmp_path):
    run("configure", "save", str(tmp_path / "cib.xml"))
    _, out, _ = run("--json", "simulate", str(tmp_path / "cib.xml"), str(tmp_path / "none.xml"))
    lines = [json.loads(line) for line in out.splitlines()]
    assert ["error" in line for line in lines] == [False, True]
    for line in lines:
        check_schema(line)


@pytest.mark.parametrize(
    "change", [{"schema": 2}, {"type": "other"}, {"text": 1}, {"objects": [{"type": "primitive", "id": "web"}]}]
)
def test_other_objects_do_not_fit(run, change):
    shown = json.loads(run("--json", "configure", "show")[1])
    with pytest.raises(ValidationError):
        Draft202012Validator(whole_schema()).validate(shown | change)
