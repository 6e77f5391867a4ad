"""Every way to install hashell on a bare Debian 12, and what each of them brings."""

from __future__ import annotations

import json
import sys
import tomllib
import venv
from pathlib import Path

import pytest
from hatchling.builders.wheel import WheelBuilder

from hashell.packaging.debian import FILES, MINORS, VENDORED
from hashelld import __version__
from hashelld.config.file import load
from tests.install.debian import BUILD_LIMIT_S, Debian
from tests.install.machines import Lan, Machine
from tests.install.web import PACKAGES, check_web
from tests.labs.loopback import ROOT, environment, run_to_end
from tests.needs import is_here


BROUGHT = (
    "share/man/man1/hashell.1",
    "share/man/man7/hashell-guide.7",
    "share/bash-completion/completions/hashell",
    "share/zsh/site-functions/_hashell",
    "share/fish/vendor_completions.d/hashell.fish",
    "lib/systemd/system/hashelld.service",
    "lib/systemd/system/hashelld@.service",
    "lib/systemd/system/hashell-web.service",
    "lib/systemd/system/hashell-sign-in.socket",
    "lib/sysusers.d/hashell.conf",
)
DEMO = "hashell demo --script failover"
TAB = "cd / && source <({}/bin/hashell completion bash) && complete -p hashell"
PIP = "pip --python /venv/bin/python3"
SCRIPTS = sorted(str(path.relative_to(ROOT)) for path in (ROOT / "hashell").rglob("*.sh"))
AS_LIBRARY = (
    f"import hashell, os; files = {json.dumps(['hashell/py.typed', *SCRIPTS])}; "
    '[os.stat(hashell.__path__[0] + "/../" + file) for file in files]; hashell.connect().run("schema")'
)


def test_the_wheel_takes_every_script_for_nodes() -> None:
    """Modules read them at import. The Debian package is made of the wheel."""
    assert SCRIPTS
    assert set(SCRIPTS) <= {file.distribution_path for file in WheelBuilder(str(ROOT)).recurse_included_files()}


def test_every_man_page_and_completion_is_installed() -> None:
    settings = tomllib.loads((ROOT / "pyproject.toml").read_text())
    shared = settings["tool"]["hatch"]["build"]["targets"]["wheel"]["shared-data"]
    pages = {f"man/{page.name}": f"share/man/man{page.suffix[1:]}/{page.name}" for page in ROOT.glob("man/*.[1-9]")}
    completions = {str(path.relative_to(ROOT)) for path in ROOT.glob("completions/*")}
    assert {source: target for source, target in shared.items() if source.startswith("man/")} == pages
    assert completions <= shared.keys()


def test_the_debian_package_has_every_dependency() -> None:
    """It depends on Debian's package of each library, or contains the library."""
    needed = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["dependencies"]
    control = (FILES / "control").read_text()
    for name, _, version in (requirement.partition(">=") for requirement in needed):
        package = "python3-zmq" if name == "pyzmq" else f"python3-{name.replace('_', '-')}"
        assert name in VENDORED or f"{package} (>= {version})" in control, name


def test_the_debian_package_is_for_every_supported_python() -> None:
    classifiers = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["classifiers"]
    assert tuple(int(one.rpartition(".")[2]) for one in classifiers if "Python :: 3." in one) == MINORS


@pytest.mark.release
@pytest.mark.skipif(sys.base_prefix != "/usr" or not is_here("dpkg"), reason="needs Debian's Python")
def test_an_environment_that_has_lost_its_python_says_so(tmp_path: Path) -> None:
    (wheel,) = WheelBuilder(str(ROOT)).build(directory=str(tmp_path), versions=["standard"])
    venv.create(place := tmp_path / "venv", symlinks=True)
    install = f"-m pip --python {place}/bin/python3 install --no-deps --no-index --no-compile -I {wheel}"
    run_to_end([sys.executable, *install.split()], limit_s=BUILD_LIMIT_S).ok()
    next(place.glob("lib/python3.*")).rename(place / "lib/python3.9")
    for program, variables, code in (("hashell", {}, 1), ("hashelld", {"HASHELL_CONFIG_EXIT_CODE": "78"}, 78)):
        ran = run_to_end([f"{place}/bin/{program}"], limit_s=BUILD_LIMIT_S, env=variables)
        assert ran.err.startswith(f"error: hashell in {place} was installed for another Python")
        assert ran.code == code


def test_the_example_of_the_debian_package_is_valid() -> None:
    example = ROOT / "hashell" / "packaging" / "debian" / "hashelld.toml"
    assert load(str(example), "node1").founding.two_node


@pytest.mark.slow
def test_the_wheel_brings_all_files_and_runs_the_demo(tmp_path: Path) -> None:
    (wheel,) = WheelBuilder(str(ROOT)).build(directory=str(tmp_path), versions=["standard"])
    place = tmp_path / "installed"
    install = ["-m", "pip", "install", "--no-deps", "--no-index", "--no-compile", "-I", "--prefix", str(place), wheel]
    run_to_end([sys.executable, *install], limit_s=BUILD_LIMIT_S).ok()
    (library,) = place.glob("lib/python*/site-packages")
    files = (*map(library.joinpath, SCRIPTS), *map(place.joinpath, BROUGHT))
    assert [file for file in files if not file.is_file()] == []
    run_to_end(["bash", "-c", TAB.format(place)], limit_s=BUILD_LIMIT_S, env=environment(library)).ok()
    run_to_end(f"{place}/bin/{DEMO}".split(), limit_s=BUILD_LIMIT_S, env=environment(library), cwd="/").ok()


@pytest.mark.slow
@pytest.mark.needs("root", "debootstrap", "git")
def test_pip_and_pipx(builder: Debian) -> None:
    """From a wheel, a source distribution, a git repository and with pipx, all files arrive, and the programs run."""
    builder.run(f"python3 -m venv --without-pip /venv; {PIP} install -q /dist/hashell-*.whl").ok()
    check_installed(builder, "/venv")
    builder.run(f"cd / && /venv/bin/{DEMO}").ok()
    for source in ("/dist/hashell-*.tar.gz", "git+file:///src"):
        builder.run(f"{PIP} uninstall -q -y hashell").ok()
        builder.run(f"{PIP} install -q {source}").ok()
        check_installed(builder, "/venv")
    builder.run(f"cd / && /venv/bin/{DEMO}").ok()  # From the git URL.
    builder.run("pipx install /dist/hashell-*.whl").ok()
    check_installed(builder, "/root/.local/pipx/venvs/hashell")


def check_installed(system: Debian, prefix: str) -> None:
    for path in BROUGHT:
        assert (system.folder / prefix[1:] / path).is_file(), path
    system.run(f"cd / && {prefix}/bin/python3 -c '{AS_LIBRARY}'").ok()
    system.run(f"bash -c '{TAB.format(prefix)}'").ok()
    shown = system.run(f"{prefix}/bin/hashell --version; {prefix}/bin/hashelld unit").ok().out
    assert shown.startswith(f"hashell {__version__}\n")


@pytest.mark.slow
@pytest.mark.needs("root", "debootstrap", "git")
def test_the_source_distribution_is_complete(builder: Debian) -> None:
    listed = builder.run("tar -t -f /dist/hashell-*.tar.gz | cut -d / -f 2- | sort").ok().out.split()
    tracked = builder.run("cd /src && git ls-files | sort").ok().out.split()
    assert set(tracked) <= set(listed)


@pytest.mark.slow
@pytest.mark.needs("root", "ip", "debootstrap", "git")
def test_the_debian_package(memory: Path, bare: Debian) -> None:
    """On a bare machine it installs, runs the demo, starts a cluster, and goes away without a trace."""
    with Lan(memory / "single", ("node1",), bare) as lan:
        host = lan["node1"]
        assert isinstance(host, Machine)
        host.boot()
        host.run("sh", "-c", f"apt-get install -q -y /root/hashell_{__version__}_*.deb {PACKAGES}").ok()
        for path in BROUGHT:
            path = path.replace("site-functions", "vendor-completions")
            if path.startswith("share/man"):
                path += ".gz"
            host.run("test", "-f", f"/usr/{path}").ok()
        host.run("/usr/lib/hashell/bin/python3", "-P", "-c", AS_LIBRARY).ok()
        host.run("sh", "-c", f"cd / && {DEMO}", limit_s=BUILD_LIMIT_S).ok()
        host.run("bash", "-c", TAB.format("/usr")).ok()
        refused = host.run("hashelld", "run")
        assert "hashell cluster init" in refused.err
        host.shell("cluster", "init", f"node1={host.address}").ok()
        host.run("systemctl", "start", "hashelld").ok()
        host.shell("cluster", "wait_for_startup").ok()
        assert host.run("stat", "-c", "%G", "/run/hashell/hashelld.sock").out == "haclient\n"
        check_web(host)
        host.run("apt-get", "purge", "-q", "-y", "hashell").ok()
        assert host.run("pgrep", "-f", "hashelld").out == ""
        assert host.run("ls", "/etc/hashell", "/usr/lib/hashell").code == 2
