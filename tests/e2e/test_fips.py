"""Where Python refuses BLAKE2, as in FIPS mode, the daemon says why it cannot run. The shell needs only checksums."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from hashelld.io.peers import keys


pytestmark = pytest.mark.gate
REFUSING = """
import _blake2, hashlib, sys
real = _blake2.blake2b
def never(*_, **__):
    raise ValueError("_blake2 is not available in FIPS mode")
def harmless(*data, usedforsecurity=True, **more):
    return never() if usedforsecurity else real(*data, **more)
def of_openssl(data=b"", *, usedforsecurity=True):
    never()
"""
PYTHONS = {
    "no module": "sys.modules['_blake2'] = None; del hashlib.blake2b",
    "no call": "_blake2.blake2b, hashlib.blake2b = never, of_openssl",
    "no use for security": "_blake2.blake2b = hashlib.blake2b = harmless",
}
"""The ways in which distributions take BLAKE2 away."""
TOML = '[cluster]\nname = "c"\nkey = "{}"\n[node]\nname = "a"\n[[nodes]]\nname = "a"\naddresses = ["127.0.0.1"]\n'


def python(folder: Path, change: str, *words: str) -> subprocess.CompletedProcess[str]:
    (folder / "sitecustomize.py").write_text(f"{REFUSING}\n{change}\n")
    environment = os.environ | {"PYTHONPATH": str(folder), "XDG_CACHE_HOME": str(folder)}
    return subprocess.run((sys.executable, *words), env=environment, capture_output=True, text=True, check=False)


def test_the_shell_gives_the_same_answers_if_only_the_use_for_security_is_refused(tmp_path: Path) -> None:
    change = PYTHONS["no use for security"]
    (tmp_path / "cib.crm").write_text("node a\nproperty stonith-enabled=false\nprimitive web ocf:hashell:Dummy\n")
    for line in ("status", "configure verify", "simulate"):
        words = ("-m", "hashell", "--cib", str(tmp_path / "cib.crm"), *line.split())
        ran, usual = python(tmp_path, change, *words), python(tmp_path, "", *words)
        assert (ran.returncode, ran.stderr) == (usual.returncode, usual.stderr), line
    digest = ("-c", "from hashelld.cib.digest import digest; print(digest('x'))")
    assert python(tmp_path, change, *digest).stdout == python(tmp_path, "", *digest).stdout != ""


@pytest.mark.parametrize("change", PYTHONS.values(), ids=PYTHONS)
def test_the_daemon_refuses_in_one_line(tmp_path: Path, change: str) -> None:
    keys.generate(str(tmp_path / "key"))
    (tmp_path / "toml").write_text(TOML.format(tmp_path / "key"))
    assert python(tmp_path, "", "-m", "hashelld", "check", str(tmp_path / "toml")).returncode == 0
    ran = python(tmp_path, change, "-m", "hashelld", "check", str(tmp_path / "toml"))
    assert (ran.returncode, ran.stderr.count("\n")) == (1, 1), ran.stderr
    assert "hashelld cannot run in FIPS mode" in ran.stderr
