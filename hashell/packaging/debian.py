"""The Debian package: hashell in a virtual environment of its own, which also sees Debian's Python packages.

Debian 12 has all Python packages that hashell needs in versions that fit, except msgspec. So the package depends on
those, which keeps their security updates with Debian, and contains msgspec. It is built for the Python that runs this,
and needs only pip and dpkg-deb.
"""

from __future__ import annotations

import gzip
import os
import subprocess  # noqa: TID251 - a build runs pip and dpkg-deb
import sys
from pathlib import Path
from shutil import copytree, move
from tempfile import TemporaryDirectory
from typing import Final
from zipfile import ZipFile


PYTHON: Final = f"{sys.version_info.major}.{sys.version_info.minor}"
NEXT_PYTHON: Final = f"{sys.version_info.major}.{sys.version_info.minor + 1}"
HOME: Final = Path("usr/lib/hashell")
VENDORED: Final = ("msgspec",)
FILES: Final = Path(__file__).with_name("debian")
"""The control file, the maintainer scripts, and files of the package that only Debian needs."""
PLACES: Final = {
    "tmpfiles.conf": "usr/lib/tmpfiles.d/hashell.conf",
    "hashelld.toml": "usr/share/doc/hashell/examples/hashelld.toml",
    "copyright": "usr/share/doc/hashell/copyright",
    "pam": "etc/pam.d/hashell",
}
PROGRAMS: Final = {
    "hashell": "hashell.entry",
    "hashelld": "hashelld.cli",
    "hashell-sign-in": "hashell.web.access.passwords",
}
"""Each program, and the module whose `entry` it calls."""
_SCRIPT: Final = "#!/{home}/bin/python3 -P\nimport sys\n\nfrom {module} import entry\n\nsys.exit(entry())\n"
_VENV: Final = "home = /usr/bin\ninclude-system-site-packages = true\nversion = {python}\n"


class BuildFailed(Exception):
    """A program that the build needs has failed, or is missing."""


def build(source: Path, out: Path) -> Path:
    """Build the package from a source tree, and return its path."""
    with TemporaryDirectory() as place:
        tree, wheels = Path(place) / "tree", Path(place) / "wheels"
        _run(sys.executable, "-m", "pip", "wheel", "-q", "--no-deps", "-w", str(wheels), str(source), *VENDORED)
        site = tree / HOME / f"lib/python{PYTHON}/site-packages"
        for wheel in sorted(wheels.glob("*.whl")):
            _unpack(wheel, site)
        _place_shared(tree, site)
        _make_environment(tree)
        _place_own(tree, source / "CHANGELOG.md")
        control = (FILES / "control").read_text(encoding="utf-8")
        version = next(site.glob("hashell-*.dist-info")).name.split("-")[1].removesuffix(".dist")
        architecture = _run("dpkg", "--print-architecture").strip()
        _write_control(tree, control, version, architecture)
        out.mkdir(parents=True, exist_ok=True)
        package = out / f"hashell_{version}_{architecture}.deb"
        _run("dpkg-deb", "--root-owner-group", "-Zxz", "--build", str(tree), str(package))
    return package


def _run(*command: str) -> str:
    try:
        ended = subprocess.run(command, capture_output=True, text=True, check=False)  # noqa: S603 - our own words
    except FileNotFoundError:
        raise BuildFailed(f"{command[0]} is not installed") from None
    if ended.returncode:
        raise BuildFailed(f"{' '.join(command)}: exit {ended.returncode}\n{ended.stderr or ended.stdout}")
    return ended.stdout


def _unpack(wheel: Path, site: Path) -> None:
    """Unpack a wheel, and keep which files are programs."""
    with ZipFile(wheel) as archive:
        for member in archive.infolist():
            path = Path(archive.extract(member, site))
            path.chmod(0o755 if path.is_dir() or member.external_attr >> 16 & 0o100 else 0o644)


def _place_shared(tree: Path, site: Path) -> None:
    """Move man pages, completions and services from the wheel's data to their places below /usr."""
    for data in site.glob("*.data"):
        copytree(data / "data", tree / "usr", dirs_exist_ok=True)
        move(data, tree.with_name(data.name))
    for page in (tree / "usr/share/man").rglob("*.[1-9]"):
        _compress(page)
    vendor = tree / "usr/share/zsh/vendor-completions"
    (tree / "usr/share/zsh/site-functions").rename(vendor)


def _make_environment(tree: Path) -> None:
    """The virtual environment: a link to Debian's Python, and the programs."""
    programs, linked = tree / HOME / "bin", tree / "usr/bin"
    programs.mkdir()
    linked.mkdir()
    (programs / "python3").symlink_to(f"/usr/bin/python{PYTHON}")
    (tree / HOME / "pyvenv.cfg").write_text(_VENV.format(python=PYTHON), encoding="utf-8")
    for name, module in PROGRAMS.items():
        script = programs / name
        script.write_text(_SCRIPT.format(home=HOME, module=module), encoding="utf-8")
        script.chmod(0o755)
        (linked / name).symlink_to(os.path.relpath(script, linked))


def _place_own(tree: Path, changelog: Path) -> None:
    for name, place in PLACES.items():
        target = tree / place
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_bytes((FILES / name).read_bytes())
    copied = tree / "usr/share/doc/hashell/changelog"
    copied.write_bytes(changelog.read_bytes())
    _compress(copied)


def _compress(path: Path) -> None:
    path.with_name(f"{path.name}.gz").write_bytes(gzip.compress(path.read_bytes(), mtime=0))
    path.unlink()


def _write_control(tree: Path, control: str, version: str, architecture: str) -> None:
    folder = tree / "DEBIAN"
    folder.mkdir()
    for path in (path for path in tree.rglob("*") if path.is_dir()):
        path.chmod(0o755)
    size = sum(path.lstat().st_size for path in tree.rglob("*") if path.is_file()) // 1024
    filled = control.format(
        version=version, architecture=architecture, size=size, python=PYTHON, next_python=NEXT_PYTHON
    )
    (folder / "control").write_text(filled, encoding="utf-8")
    settings = sorted(f"/{path}\n" for path in PLACES.values() if path.startswith("etc/"))
    (folder / "conffiles").write_text("".join(settings), encoding="utf-8")
    for name in ("postinst", "prerm", "postrm"):
        script = folder / name
        script.write_bytes((FILES / name).read_bytes())
        script.chmod(0o755)
