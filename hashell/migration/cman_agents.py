"""Resources of rgmanager, and the agents that do the same today."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Final

from hashell.migration import objects
from hashell.migration.findings import Findings
from hashell.migration.heartbeat.primitives import Names
from hashelld.cib.xml.tree import Element
from hashelld.model.resource import Agent, Primitive


_GFS: Final = "gfs2 needs the lock manager: run ocf:pacemaker:controld (dlm) and lvmlockd as clones on all nodes first"
_INIT: Final = "/etc/init.d/"
_SLOW: Final = "60s"

Params = dict[str, str]


def _ocf(name: str) -> Agent:
    return Agent("ocf", "heartbeat", name)


def _ip(has: Mapping[str, str]) -> Params:
    address, _, mask = has.get("address", "").partition("/")
    return {"ip": address, "cidr_netmask": mask, "nic": has.get("prefer_interface", "")}


def _fs(has: Mapping[str, str]) -> Params:
    return {
        "device": has.get("device", ""),
        "directory": has.get("mountpoint", ""),
        "fstype": has.get("fstype", ""),
        "options": has.get("options", ""),
        "force_unmount": {"1": "true", "0": "false"}.get(has.get("force_unmount", ""), ""),
        "run_fsck": "force" if has.get("force_fsck") == "1" else "",
    }


def _netfs(has: Mapping[str, str]) -> Params:
    return {
        "device": f"{has.get('host', '')}:{has.get('export', '')}",
        "directory": has.get("mountpoint", ""),
        "fstype": has.get("fstype") or "nfs",
        "options": has.get("options", ""),
    }


def _lvm(has: Mapping[str, str]) -> Params:
    return {"vgname": has.get("vg_name", ""), "lvname": has.get("lv_name", ""), "vg_access_mode": "system_id"}


def _apache(has: Mapping[str, str]) -> Params:
    file, root = has.get("config_file") or "conf/httpd.conf", has.get("server_root") or "/etc/httpd"
    path = file if file.startswith("/") else f"{root.rstrip('/')}/{file}"
    return {"configfile": path, "options": has.get("httpd_options", "")}


def _mysql(has: Mapping[str, str]) -> Params:
    return {"config": has.get("config_file", "")}


def _postgres(has: Mapping[str, str]) -> Params:
    return {"config": has.get("config_file", ""), "pgdba": has.get("postmaster_user", "")}


def _vm(has: Mapping[str, str]) -> Params:
    name = has.get("name", "")
    config = has.get("xmlfile") or f"{has.get('path') or '/etc/libvirt/qemu'}/{name}.xml"
    return {"config": config, "hypervisor": "qemu:///system", "migration_transport": "ssh"}


KNOWN: Final[dict[str, tuple[Agent, Callable[[Mapping[str, str]], Params]]]] = {
    "ip": (_ocf("IPaddr2"), _ip),
    "fs": (_ocf("Filesystem"), _fs),
    "clusterfs": (_ocf("Filesystem"), _fs),
    "netfs": (_ocf("Filesystem"), _netfs),
    "lvm": (_ocf("LVM-activate"), _lvm),
    "apache": (_ocf("apache"), _apache),
    "mysql": (_ocf("mysql"), _mysql),
    "postgres-8": (_ocf("pgsql"), _postgres),
    "vm": (_ocf("VirtualDomain"), _vm),
    "samba": (Agent("systemd", "", "smb"), lambda _has: {}),
    "smb": (Agent("systemd", "", "smb"), lambda _has: {}),
    "nfsserver": (_ocf("nfsserver"), lambda _has: {}),
    "nfslock": (_ocf("nfsserver"), lambda _has: {}),
    "named": (_ocf("named"), lambda _has: {}),
    "openldap": (_ocf("slapd"), lambda _has: {}),
    "tomcat-6": (_ocf("tomcat"), lambda _has: {}),
}
"""The tags of cluster.conf."""
_SAME_NAMES: Final = frozenset({"SAPInstance", "SAPDatabase"})
_REMARKS: Final = {
    "lvm": "LVM-activate needs system ids on the volume group (man lvmsystemid); with tags: vg_access_mode=tagging",
    "postgres-8": "pgsql needs the data directory: set pgdata",
    "samba": "smb runs as a service; add systemd:nmb if you need it",
    "smb": "smb runs as a service; add systemd:nmb if you need it",
    "nfslock": "nfsserver does the locking, too; set nfs_shared_infodir",
}


def primitive_of(element: Element, where: str, names: Names, findings: Findings) -> Primitive | None:
    """The resource for an element; None if nothing does the same, which is told."""
    has, tag = element.attributes, element.tag
    name = names.new(f"ip-{has.get('address', '').partition('/')[0]}" if tag == "ip" else has.get("name") or tag)
    if tag in _REMARKS:
        findings.notice(where, f"{tag} {has.get('name', '')}: {_REMARKS[tag]}")
    if tag == "script":
        return _script(has.get("file", ""), name, where, findings)
    if tag in _SAME_NAMES:
        params = {key: value for key, value in has.items() if key.isupper()}
        return _made(element, name, _ocf(tag), params)
    if tag not in KNOWN:
        findings.notice(where, f"{tag} {has.get('name', '')}: no agent is known that does the same; add it by hand")
        return None
    agent, convert = KNOWN[tag]
    params = convert(has)
    if tag in ("fs", "clusterfs") and not params["fstype"]:
        findings.notice(where, f"{tag} {has.get('name', '')}: Filesystem needs the type: set fstype")
    if tag == "clusterfs":
        findings.notice(where, f"clusterfs {has.get('name', '')}: {_GFS}")
    return _made(element, name, agent, params)


def _made(element: Element, name: str, agent: Agent, params: Params) -> Primitive:
    interval = next((f"{a.get('interval')}s" for a in element.all("action") if a.get("name") == "status"), "10s")
    meta = {"critical": "false"} if element.get("__independent_subtree") in ("1", "2") else {}
    stop = (objects.operation("stop", interval="0", timeout=_SLOW, on_fail="fence"),)
    operations = stop if element.get("self_fence") == "1" else ()
    timeout = "20s" if element.tag == "ip" else _SLOW
    return objects.primitive(name, agent, params, interval=interval, timeout=timeout, meta=meta, operations=operations)


def _script(file: str, name: str, where: str, findings: Findings) -> Primitive | None:
    if not file.startswith(_INIT) or "/" in file.removeprefix(_INIT):
        text = f"script {file}: only scripts in {_INIT} can run as they are; make a systemd unit of it"
        findings.notice(where, text)
        return None
    script = file.removeprefix(_INIT)
    findings.notice(where, f"script {file} becomes lsb:{script}; where a systemd unit exists, use systemd:{script}")
    return objects.primitive(name, Agent("lsb", "", script), {}, timeout=_SLOW)
