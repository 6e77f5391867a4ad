"""The demo's cluster in a browser: `hashell web`, as a process of its own."""

from __future__ import annotations

import json
import os
import subprocess  # noqa: TID251 - the page is a program of its own, as it is on a real node
from collections.abc import Iterator
from contextlib import contextmanager
from importlib.util import find_spec

from hashell.client.demo_control import LINE_BUFFER_BYTES
from hashell.client.demo_folder import MARK
from hashell.demo.nodes import ADDRESS, DemoNode, program


@contextmanager
def page_of(node: DemoNode) -> Iterator[str]:
    """The link to the page, which is served until the end; empty if Tornado is not installed."""
    if find_spec("tornado") is None:
        yield ""
        return
    with subprocess.Popen(  # noqa: S603 - this very program
        program("hashell", "--socket", node.socket, "--json", "web", "--listen", f"{ADDRESS}:0"),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        env={**os.environ, MARK: str(node.folder.parent)},  # It is swept away with the demo, not with the node.
        start_new_session=True,  # Ctrl-C at the demo's terminal is not for the page.
    ) as page:
        try:
            assert page.stdout is not None
            line = page.stdout.readline(LINE_BUFFER_BYTES)
            yield json.loads(line)["link"] if line else ""
        finally:
            page.terminate()
