"""The Debian package: hashell in a virtual environment of its own, which also sees Debian's Python packages.

Debian 12 has all Python packages that hashell needs in versions that fit, except msgspec. So the package depends on
those, which keeps their security updates with Debian, and contains msgspec. It has a copy of that for each supported
Python, so one package fits every release and stays through an upgrade of the system. The build needs pip and dpkg-deb.
"""

from __future__ import annotations

import gzip
import os
import subprocess  # noqa: TID251 - a build runs pip and dpkg-deb
import sys
from pathlib import Path
from shutil import copytree, move, rmtree
from tempfile import TemporaryDirectory
from typing import Final
from zipfile import ZipFile


MINORS: Final = (11, 12, 13, 14)
"""The supported versions of Python 3."""
HOME: Final = Path("usr/lib/hashell")
CODE: Final = HOME / "lib/python3.11/site-packages"
"""Our code, for every Python. It must not move: running daemons and the scripts of `tools install` have this path."""
VENDORED: Final = ("msgspec",)
_WITH_WHEELS: Final = ("amd64", "arm64")
"""On other architectures, pip compiles msgspec, and can do that only for the Python that runs it."""
_ONLY_FOR_PIP: Final = ("usr/lib/python3", "usr/share/hashell")
FILES: Final = Path(__file__).with_name("debian")
"""The control file, the maintainer scripts, and files of the package that only Debian needs."""
PLACES: Final = {
    "tmpfiles.conf": "usr/lib/tmpfiles.d/hashell.conf",
    "hashelld.toml": "usr/share/doc/hashell/examples/hashelld.toml",
    "copyright": "usr/share/doc/hashell/copyright",
    "pam": "etc/pam.d/hashell",
    "needrestart.conf": "etc/needrestart/conf.d/hashell.conf",
    "rtupdate": "usr/share/python3/runtime.d/hashell.rtupdate",
}
PROGRAMS: Final = {
    "hashell": "hashell.entry",
    "hashelld": "hashelld.cli",
    "hashell-sign-in": "hashell.web.access.passwords",
}
"""Each program, and the module whose `entry` it calls."""
_SCRIPT: Final = "#!/{home}/bin/python3 -PXutf8\nimport sys\n\nfrom {module} import entry\n\nsys.exit(entry())\n"
_VENV: Final = "home = /usr/bin\ninclude-system-site-packages = true\n"


class BuildFailed(Exception):
    """A program that the build needs has failed, or is missing."""


def build(source: Path, out: Path) -> Path:
    """Build the package from a source tree, and return its path."""
    with TemporaryDirectory() as place:
        tree, wheels = Path(place) / "tree", Path(place) / "wheels"
        architecture = _run("dpkg", "--print-architecture").strip()
        minors = MINORS if architecture in _WITH_WHEELS else (sys.version_info.minor,)
        site = tree / CODE
        _pip("wheel", "-w", str(wheels), str(source))
        _unpack(next(wheels.glob("*.whl")), site)
        for minor in minors:
            _add_python(tree, wheels / str(minor), minor)
        _place_shared(tree, site)
        _make_environment(tree)
        _place_own(tree, source / "CHANGELOG.md")
        control = (FILES / "control").read_text(encoding="utf-8")
        version = next(site.glob("hashell-*.dist-info")).name.split("-")[1].removesuffix(".dist")
        _write_control(tree, control, version, architecture, minors)
        out.mkdir(parents=True, exist_ok=True)
        package = out / f"hashell_{version}_{architecture}.deb"
        _run("dpkg-deb", "--root-owner-group", "-Zxz", "--build", str(tree), str(package))
    return package


def _pip(*words: str) -> None:
    _run(sys.executable, "-m", "pip", *words, "-q", "--no-deps")


def _add_python(tree: Path, wheels: Path, minor: int) -> None:
    """Give one version of Python its libraries, and let it find our code.

    No library lies in `CODE`. Scripts put that folder first in the path of any Python, which would then find the
    compiled modules of another version.
    """
    site = tree / HOME / f"lib/python3.{minor}/site-packages"
    if minor == sys.version_info.minor:
        _pip("wheel", "-w", str(wheels), *VENDORED)
    else:
        _pip("download", "-d", str(wheels), f"--python-version=3.{minor}", "--only-binary=:all:", *VENDORED)
    for wheel in wheels.glob("*.whl"):
        _unpack(wheel, site.with_name("libraries"))
    site.mkdir(exist_ok=True)
    (site / "libraries.pth").write_text("../libraries\n", encoding="utf-8")
    if site != tree / CODE:
        (site / "hashell.pth").write_text(f"{os.path.relpath(tree / CODE, site)}\n", encoding="utf-8")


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
    for folder in _ONLY_FOR_PIP:
        rmtree(tree / folder)
    for page in (tree / "usr/share/man").rglob("*.[1-9]"):
        _compress(page)
    vendor = tree / "usr/share/zsh/vendor-completions"
    (tree / "usr/share/zsh/site-functions").rename(vendor)


def _make_environment(tree: Path) -> None:
    """The virtual environment: a link to Debian's Python, and the programs."""
    programs, linked = tree / HOME / "bin", tree / "usr/bin"
    programs.mkdir()
    linked.mkdir()
    (programs / "python3").symlink_to("/usr/bin/python3")
    (tree / HOME / "pyvenv.cfg").write_text(_VENV, encoding="utf-8")
    for name, module in PROGRAMS.items():
        script = programs / name
        script.write_text(_SCRIPT.format(home=HOME, module=module), encoding="utf-8")
        script.chmod(0o755)
        (linked / name).symlink_to(os.path.relpath(script, linked))


def _place_own(tree: Path, changelog: Path) -> None:
    for name, place in PLACES.items():
        target = tree / place
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_bytes(content := (FILES / name).read_bytes())
        target.chmod(0o755 if content.startswith(b"#!") else 0o644)
    copied = tree / "usr/share/doc/hashell/changelog"
    copied.write_bytes(changelog.read_bytes())
    _compress(copied)


def _compress(path: Path) -> None:
    path.with_name(f"{path.name}.gz").write_bytes(gzip.compress(path.read_bytes(), mtime=0))
    path.unlink()


def _write_control(tree: Path, control: str, version: str, architecture: str, minors: tuple[int, ...]) -> None:
    folder = tree / "DEBIAN"
    folder.mkdir()
    for path in (path for path in tree.rglob("*") if path.is_dir()):
        path.chmod(0o755)
    size = sum(path.lstat().st_size for path in tree.rglob("*") if path.is_file()) // 1024
    filled = control.format(
        version=version,
        architecture=architecture,
        size=size,
        python=f"3.{minors[0]}",
        next_python=f"3.{minors[-1] + 1}",
    )
    (folder / "control").write_text(filled, encoding="utf-8")
    settings = sorted(f"/{path}\n" for path in PLACES.values() if path.startswith("etc/"))
    (folder / "conffiles").write_text("".join(settings), encoding="utf-8")
    for name in ("preinst", "postinst", "prerm", "postrm"):
        script = folder / name
        script.write_bytes((FILES / name).read_bytes())
        script.chmod(0o755)
