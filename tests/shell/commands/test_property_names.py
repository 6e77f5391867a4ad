"""Commands show, change and remove a cluster property under each of its names."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashelld.model.option import Option, OptionKind
from hashelld.model.options import CLUSTER_PROPERTIES
from tests.shell.conftest import Run


PAIRS = [
    pytest.param(row, written, typed, id=f"{written} as {typed}")
    for row in CLUSTER_PROPERTIES
    for alias in row.aliases
    for written, typed in ((alias, row.name), (row.name, alias))
    if "_" not in alias  # The shell rewrites these names when it reads them.
]


@pytest.mark.parametrize(("row", "written", "typed"), PAIRS)
def test_a_property_is_one_under_all_names(run: Run, tmp_path: Path, row: Option, written: str, typed: str) -> None:
    file = tmp_path / "cib.crm"
    value = {OptionKind.BOOLEAN: "false", OptionKind.ENUM: "off"}.get(row.kind, "77")
    for prefix, removal in ((("configure", "property"), (f"-{typed}",)), (("pcs", "property", "set"), (f"{typed}=",))):
        file.write_text(f"property {written}={value}\n")
        assert run("configure", "get-property", typed)[1].split()[-1] == value
        assert run("configure", "get-property")[1].split()[-2:] == [row.name, value]
        assert run("pcs", "property", "config", typed)[1].split()[-1] == value
        assert f" {row.name}: {value}\n" in run("pcs", "property", "--all")[1]
        listed = [line.split()[:3] for line in run("configure", "property")[1].splitlines()]
        assert [words for words in listed if words[0] in (written, typed)] == [[written, value, "set"]]

        assert run("--force", *prefix, f"{typed}={row.default}")[0] == 0
        assert run("configure", "get-property", written)[1].split()[-1] == row.default
        assert f"={value}" not in file.read_text()

        assert run("--force", *prefix, *removal)[0] == 0
        assert written not in file.read_text()
        assert typed not in file.read_text()


def test_maintenance_ends_in_every_set(run: Run, tmp_path: Path) -> None:
    (tmp_path / "cib.crm").write_text("property a: maintenance-mode=true\nproperty b: maintenance-mode=yes\n")
    assert run("maintenance", "off")[0] == 0
    assert run("configure", "get-property", "maintenance-mode")[1].split()[-1] == "false"
