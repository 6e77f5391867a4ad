"""The line of a service's output that the status shows."""

from __future__ import annotations

import pytest

from hashelld.model.agents.telling_line import telling_line


OUTPUTS = {
    'unknown directive "servr" in /etc/nginx/shop.conf:1 / nginx: test failed': (
        "nginx: [warn] duplicate extension in /etc/nginx/mime.types:3",
        '2027/01/02 22:55:05 [emerg] 410#410: unknown directive "servr" in /etc/nginx/shop.conf:1',
        "nginx: test failed",
    ),
    "bind() to 0.0.0.0:80 failed (98: Address already in use) / still could not bind()": (
        "nginx: [emerg] bind() to 0.0.0.0:80 failed (98: Address already in use)",
        "nginx: [emerg] still could not bind()",
    ),
    "config : parsing [/etc/haproxy/haproxy.cfg:5] : unknown keyword 'bnd' / config : Fatal errors found.": (
        "[NOTICE]   (512) : haproxy version is 2.6.12",
        "[ALERT]    (512) : config : parsing [/etc/haproxy/haproxy.cfg:5] : unknown keyword 'bnd'",
        "[ALERT]    (512) : config : Fatal errors found.",
    ),
    "could not write lock file: No space left on device / Examine the log output.": (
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
    "the server is running": ("INFO: it starts", "INFO: the server is running"),
    "no local.conf: No such file or directory / the password has run out": (
        "no local.conf: No such file or directory",
        "connecting",
        "the password has run out",
    ),
    "no local.conf: No such file or directory / login failed / bye": (
        "no local.conf: No such file or directory",
        "login failed",
        "closing",
        "bye",
    ),
    "no cache: Permission denied / the licence is over": (
        "no cache: Permission denied",
        "WARNING: the licence is over",
    ),
    "no licence / two / start failed": ("ERROR: no licence", "one", "two", "start failed"),
    "cannot log in / three / bye": ("cannot log in", "one", "two", "three", "bye"),
    "Input/output error / again": ("again", "Input/output error", "again"),
    "at line 7 / >>> 'maxmemroy 1gb' / Bad directive": (
        "*** FATAL CONFIG FILE ERROR (Redis 7.0.15) ***",
        "at line 7",
        ">>> 'maxmemroy 1gb'",
        "Bad directive",
    ),
    "in the settings / line 5: prot / bye": ("ERROR: in the settings", "line 5: prot", "bye"),
    "": (),
}


@pytest.mark.parametrize("told", OUTPUTS)
def test_the_cause_is_chosen_and_loses_its_time_stamp(told: str) -> None:
    assert telling_line(OUTPUTS[told]) == told
