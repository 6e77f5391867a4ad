"""The plug-ins of cluster-glue are found where the distribution keeps them."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest

from hashelld.config.plugins import external_dir


@pytest.mark.parametrize("lib", ["lib", "lib64"])
def test_installed_plugins_are_found_in_either_library_folder(lib: str, tmp_path: Path) -> None:
    folder = tmp_path / "usr" / lib / "stonith/plugins/external"
    folder.mkdir(parents=True)
    assert external_dir(tmp_path) == folder


def test_plugins_that_are_installed_later_are_expected_beside_the_libraries_of_python(tmp_path: Path) -> None:
    assert external_dir(tmp_path) == tmp_path / "usr" / sys.platlibdir / "stonith/plugins/external"
