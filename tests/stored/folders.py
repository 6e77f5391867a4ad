"""The folders of the releases, their archives, and the cluster that their stores belong to."""

from __future__ import annotations

import io
import tarfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from hashelld.io.agents.state_folder import life_of_machine
from tests.e2e.released.releases import VERSIONS
from tests.labs.loopback import LoopbackCluster


HERE: Final = Path(__file__).parent
SECRET: Final = "Zq9hush-hush"
"""Every password begins with this."""
AGENT: Final = """\
#!/bin/sh
case $1 in
start)
    echo "cannot sign in with $OCF_RESKEY_password" >&2
    echo "ocf-exit-reason:the server refuses $OCF_RESKEY_password" >&2
    exit 1 ;;
monitor) exit 7 ;;
esac
"""


def folder_of(release: str) -> Path:
    """The folder with the files of a released commit."""
    return HERE / f"{VERSIONS[release]}-{release[:8]}"


@contextmanager
def cluster_in(folder: Path, *, has_remote: bool = True) -> Iterator[LoopbackCluster]:
    """Daemons that are not started yet: node1, which has a quorum alone, node2, and the remote node `far`."""
    agent = folder / "ocf/resource.d/test/Failing"
    agent.parent.mkdir(parents=True)
    agent.write_text(AGENT)
    agent.chmod(0o755)
    names = ("node1", "node2", "far") if has_remote else ("node1", "node2")
    with LoopbackCluster(folder, names, f'[agents]\nocf_root = "{folder}/ocf"') as cluster:
        for daemon in cluster.daemons.values():
            text = daemon.config.read_text().replace('"node1"\naddresses', '"node1"\nvotes = 3\naddresses')
            daemon.config.write_text(text.replace('"far"\naddresses', '"far"\nremote = true\naddresses'))
        yield cluster


def pack(folder: Path, archive: Path) -> None:
    """Archive the files of a state directory, but not the scripts that a daemon writes at each start."""
    with tarfile.open(archive, "w:xz") as tar:
        for file in sorted(folder.rglob("*")):
            name = file.relative_to(folder)
            if file.is_file() and name.parts[0] != "shims":
                content = file.read_bytes()
                for word, value in _boot_words(file).items():
                    content = content.replace(value, word)
                member = tarfile.TarInfo(str(name))
                member.size, member.mode = len(content), file.stat().st_mode & 0o777
                tar.addfile(member, io.BytesIO(content))


def extract(archive: Path, folder: Path) -> Path:
    """Write the files of an archive as if they were made since this machine has booted. Returns the folder."""
    with tarfile.open(archive) as tar:
        for member in tar:
            file, content = folder / member.name, tar.extractfile(member).read()
            for word, value in _boot_words(file).items():
                content = content.replace(word, value)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(content)
            file.chmod(member.mode)
    return folder


def _boot_words(file: Path) -> dict[bytes, bytes]:
    """What names the boot in a file, by the words that stand for it in an archive. The database stays as it is."""
    if file.name.startswith("hashelld.sqlite"):
        return {}
    life = life_of_machine().encode()
    return {b"@LIFE@": life, b"@BOOT@": life.split()[0]}
