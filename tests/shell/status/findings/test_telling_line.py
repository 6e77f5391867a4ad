"""The line of a service's output that the status shows."""

from __future__ import annotations

import pytest

from hashell.status.findings.telling_line import telling_line


OUTPUTS = {
    'unknown directive "servr" in /etc/nginx/shop.conf:1': (
        "nginx: [warn] duplicate extension in /etc/nginx/mime.types:3",
        '2027/01/02 22:55:05 [emerg] 410#410: unknown directive "servr" in /etc/nginx/shop.conf:1',
        "nginx: configuration file /etc/nginx/nginx.conf test failed",
    ),
    "bind() to 0.0.0.0:80 failed (98: Address already in use)": (
        "nginx: [emerg] bind() to 0.0.0.0:80 failed (98: Address already in use)",
        "nginx: [emerg] still could not bind()",
    ),
    "config : parsing [/etc/haproxy/haproxy.cfg:5] : unknown keyword 'bnd'": (
        "[NOTICE]   (512) : haproxy version is 2.6.12",
        "[ALERT]    (512) : config : parsing [/etc/haproxy/haproxy.cfg:5] : unknown keyword 'bnd'",
        "[ALERT]    (512) : config : Fatal errors found in configuration.",
    ),
    "could not write lock file: No space left on device": (
        "Error: pg_ctl start exited with status 1:",
        "2027-01-02 23:00:44.120 UTC [77] FATAL:  could not write lock file: No space left on device",
        "Examine the log output.",
    ),
    "KeyError: 'port'": (
        "no cache: No such file or directory",
        "Traceback (most recent call last):",
        "KeyError: 'port'",
    ),
    "listening on http://localhost:80 / bad licence / exiting": (
        "starting",
        "listening on http://localhost:80",
        "bad licence",
        "exiting",
    ),
    "": ("INFO: the server is running",),
}


@pytest.mark.parametrize("told", OUTPUTS)
def test_the_cause_is_chosen_and_loses_its_time_stamp(told: str) -> None:
    assert telling_line(OUTPUTS[told]) == told
