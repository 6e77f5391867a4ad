"""Where the agent of a device logs in, by the rules of the library of fence-agents. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Final

from hashell.client.port import Endpoint, Transport
from hashell.client.secret_files import KEPT_BY_PACEMAKER
from hashelld.model.agents.metadata import Metadata
from hashelld.model.number import saturated
from hashelld.model.option import parse_boolean
from hashelld.model.secrecy.references import referred


_OWN_WAY: Final = re.compile(r"proxy|cert|ca_?(bundle|file)|tls|inet[46]_only|port_as_ip", re.IGNORECASE)
"""Parameters and variables with which an agent may take another route, or trust other certificates."""
_SSH_ROUTE: Final = re.compile(r"(?i:proxy|hostname)|-[JF]")
_SSH, _TELNET, _HTTP, _HTTPS = "22", "23", "80", "443"


def endpoint_of(
    metadata: Metadata | None, parameters: Mapping[str, str], environment: Mapping[str, str]
) -> Endpoint | None:
    """None if that is not certain, or if the device answers nothing without a login, as with SNMP."""
    if metadata is None or any(map(_OWN_WAY.search, (*parameters, *environment))):
        return None
    if any(_SSH_ROUTE.search(parameters.get(name, "")) for name in ("ssh_options", "ssh_path")):
        return None
    values = {one.name: one.default or "" for one in metadata.parameters} | dict(parameters)
    host, port = parameters.get("ip") or parameters.get("ipaddr", ""), values.get("ipport", "")
    if "ipport" not in parameters and port in (_TELNET, _HTTP):
        if _is_on(values, "ssh", "secure"):
            port = _SSH
        elif _is_on(values, "ssl", "ssl_secure", "ssl_insecure"):
            port = _HTTPS
    is_secret = host == KEPT_BY_PACEMAKER or referred(host) is not None
    is_port = port.isascii() and port.isdigit() and saturated(port) < 1 << 16
    if not host or is_secret or not is_port or "snmp_version" in values:
        return None
    return Endpoint(host.strip("[]"), saturated(port), _transport(values))


def _transport(values: Mapping[str, str]) -> Transport:
    if "lanplus" in values:
        return Transport.IPMI
    if _is_on(values, "ssh", "secure"):
        return Transport.SSH
    is_verified = _is_on(values, "ssl", "ssl_secure") and not values.get("ssl_insecure")
    return Transport.TLS if is_verified else Transport.TCP


def _is_on(values: Mapping[str, str], *names: str) -> bool:
    return any(parse_boolean(values.get(name, "")) for name in names)
