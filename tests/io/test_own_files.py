"""The daemon creates its socket and the agents' files again when they are deleted."""

from __future__ import annotations

import shutil
import stat
from contextlib import closing
from pathlib import Path

import pytest
import zmq

from hashelld.config.file import to_settings
from hashelld.core.events import ClientAsked
from hashelld.io.logs.logs import Log
from hashelld.io.world import World
from hashelld.wire.client import PROTOCOL, Ask, GetStatus
from tests.io.build import CLOCK, configs, encode_ask
from tests.labs.waiting import wait_until


@pytest.mark.gate
def test_deleted_files_come_back_and_a_shell_is_heard(tmp_path: Path) -> None:
    config = configs(tmp_path, ("a",))[0]
    settings, socket = to_settings(config), Path(config.socket)
    folders = (Path(settings.shims_dir), Path(settings.state_dir))
    assert all(folder.is_relative_to(tmp_path) for folder in folders)

    def files() -> set[Path]:
        return {file for folder in folders for file in folder.glob("*") if file.is_file()}

    def is_heard() -> bool:
        world.restore_files(CLOCK.now())
        return any(isinstance(event, ClientAsked) for event in list(world.clients.receive()))

    with closing(World(config, CLOCK, Log(CLOCK.wall_ms))) as world, zmq.Context() as context:
        before = files()
        socket.unlink()
        for folder in folders:
            shutil.rmtree(folder)
        with context.socket(zmq.DEALER) as shell:
            shell.set(zmq.LINGER, 0)
            shell.connect(f"ipc://{socket}")
            shell.send(encode_ask(Ask(PROTOCOL, 1, GetStatus())))
            wait_until(is_heard, 60, "the request arrives")
        wait_until(lambda: files() == before, 60, "the files are back")
        assert stat.S_IMODE(socket.stat().st_mode) == 0o660
    assert not socket.exists()
