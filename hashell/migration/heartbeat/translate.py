"""Translates Heartbeat's three files to hashelld.toml and a configuration, or reports their errors."""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from hashell.migration.account import Account
from hashell.migration.heartbeat.authkeys import check_authkeys
from hashell.migration.heartbeat.cib import configuration_in
from hashell.migration.heartbeat.configuration import configuration_of
from hashell.migration.heartbeat.daemonfile import addresses_of, daemon_file_of
from hashell.migration.heartbeat.hacf import HaCf, own_of, read_ha_cf
from hashell.migration.heartbeat.haresources import HARESOURCES, read_haresources
from hashell.migration.heartbeat.instances import read_instances
from hashell.migration.heartbeat.lexer import HA_CF
from hashell.migration.imported import Imported, imported
from hashell.migration.links.paths import Known, Seen


class HeartbeatFiles(msgspec.Struct, frozen=True, kw_only=True):
    """The files in /etc/ha.d. A missing file is None. `authkeys_mode` has the permission bits of authkeys."""

    ha_cf: str | None
    authkeys: str | None
    authkeys_mode: int = 0o600
    haresources: str | None = None
    cib: str | None = None
    """cib.xml, which has the resources instead of haresources if ha.cf says `crm yes`."""
    instances: dict[str, str] = {}
    """The files in conf/OCF, by their paths in the folder: the parameters of OCF agents."""
    is_serving: bool = False
    """hashelld will be started beside this Heartbeat."""
    scripts: frozenset[str] = frozenset()
    """The scripts that are known to be in resource.d."""


def read(
    files: HeartbeatFiles,
    host: str,
    addresses: Mapping[str, str],
    given: Mapping[str, tuple[str, ...]] | None = None,
    account: Account | None = None,
    seen: Seen | None = None,
) -> Imported:
    """Translate the files of the node `host`. `addresses` has the nodes' addresses according to the resolver.

    `given` are the nodes and addresses on the command line. Like heartbeat, this compares names in lower case.
    """
    account = account or Account()
    named = {node.lower(): links for node, links in (given or {}).items()}
    ha = _ha(files, host, tuple(named), account)
    check_authkeys(files.authkeys, files.authkeys_mode, account)
    configuration = _configuration(ha, files, account) if ha is not None else ""
    resolved, own = {node.lower(): address for node, address in addresses.items()}, own_of(host, ha.nodes if ha else ())
    known = Known(lookup=lambda name: resolved.get(name, ""), own=own, given=named, seen=seen or Seen())
    links = addresses_of(ha, known, configuration, account) if ha is not None else {}
    if ha is None or account.errors:
        end = "nothing was imported (heartbeat would say: Heartbeat not started: configuration error.)"
        return Imported(notices=account.notices, errors=(*account.errors, end))
    toml = daemon_file_of(ha, own, links, account)
    return imported(toml, configuration, account)


def _ha(files: HeartbeatFiles, host: str, given: tuple[str, ...], account: Account) -> HaCf | None:
    if files.ha_cf is None:
        account.error(HA_CF, f"Cannot open config file [{HA_CF}]; it must exist in the directory and be readable")
        return None
    return read_ha_cf(files.ha_cf, host, account, given, is_serving=files.is_serving)


def _configuration(ha: HaCf, files: HeartbeatFiles, account: Account) -> str:
    haresources = files.haresources
    if ha.is_crm and files.is_serving:
        account.error(HA_CF, "--ssh moves only the resources of haresources. With crm, import the files without it")
        return ""
    if ha.is_crm:
        return _from_cib(ha, files.cib, account)
    if haresources is None:
        account.error(HARESOURCES, f"Cannot open resources file [{HARESOURCES}]; it must exist, even if it is empty")
        return ""
    lines = read_haresources(haresources, ha.nodes, account)
    return configuration_of(ha, lines, read_instances(files.instances, account), files.scripts, account)


def _from_cib(ha: HaCf, text: str | None, account: Account) -> str:
    """The resources of a cluster with `crm yes` (ha.cf): they are in a CIB, and so are its fencing devices."""
    for line in ha.fencing:
        line.entry.notice("it is left out: with crm, the fencing devices are resources in the CIB")
    if text is not None:
        account.notice(
            HARESOURCES, "is not read, as ha.cf has crm or pacemaker: the resources are in cib.xml", warns=False
        )
        return configuration_in(text, account)
    account.notice(
        HARESOURCES,
        "is not read, as ha.cf has crm or pacemaker: the resources are in /var/lib/heartbeat/crm/cib.xml. Copy that"
        " file beside ha.cf and import again, or load its XML with 'configure load'",
    )
    return ""
