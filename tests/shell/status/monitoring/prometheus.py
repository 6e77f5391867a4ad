"""A real Prometheus on loopback, which scrapes what tests serve."""

from __future__ import annotations

import json
import subprocess
import urllib.error
import urllib.request
from collections.abc import Mapping
from http import HTTPStatus
from pathlib import Path
from types import TracebackType
from urllib.parse import urlencode

from hashell.demo.nodes import free_ports
from tests.labs.waiting import wait_until


LIMIT_S = 30.0
Series = tuple[dict[str, str], float]
"""The labels and the value of one result."""


class Prometheus:
    """Scrapes the addresses of each job every second."""

    def __init__(self, folder: Path, jobs: Mapping[str, list[str]]) -> None:
        (port,) = free_ports(1)
        self.address = f"127.0.0.1:{port}"
        self._targets = sum(map(len, jobs.values()))
        self._folder = folder
        scraped = [{"job_name": job, "static_configs": [{"targets": targets}]} for job, targets in jobs.items()]
        settings = {"global": {"scrape_interval": "1s", "scrape_timeout": "1s"}, "scrape_configs": scraped}
        (folder / "prometheus.yml").write_text(json.dumps(settings))  # JSON is YAML, too.

    def __enter__(self) -> Prometheus:
        options = {
            "config.file": self._folder / "prometheus.yml",
            "storage.tsdb.path": self._folder / "data",
            "web.listen-address": self.address,
        }
        with (self._folder / "log").open("w") as log:
            self._process = subprocess.Popen(
                ["prometheus", *(f"--{name}={value}" for name, value in options.items())], stdout=log, stderr=log
            )
        try:
            wait_until(self._has_scraped, LIMIT_S, "Prometheus scrapes everything", 0.1)
        except BaseException:
            self._end()
            raise
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._end()

    def _end(self) -> None:
        self._process.terminate()
        self._process.wait(LIMIT_S)

    def query(self, expression: str) -> list[Series]:
        """What the expression is now. A wrong one fails."""
        asked = urlencode({"query": expression})
        try:
            with urllib.request.urlopen(f"http://{self.address}/api/v1/query?{asked}", timeout=LIMIT_S) as answer:
                result = json.load(answer)["data"]["result"]
        except urllib.error.HTTPError as error:
            if error.code == HTTPStatus.SERVICE_UNAVAILABLE:
                raise
            raise AssertionError(f"{expression}: {error.read().decode()}") from None
        return [(one["metric"], float(one["value"][1])) for one in result]

    def _has_scraped(self) -> bool:
        assert self._process.poll() is None, (self._folder / "log").read_text()
        try:
            return len(self.query("up == 1")) == self._targets
        except OSError:
            return False  # It is not ready yet.
