"""Resources of rgmanager, and the agents that do the same today."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import PurePath
from typing import Final

import msgspec

from hashell.migration.tags import Tag
from hashelld.model.addresses.floating import ADDRESS, WATCH_LINK
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Agent


_INIT_FOLDERS: Final = ("/etc/init.d", "/etc/rc.d/init.d")
_DATA_OPTION: Final = re.compile(r"""(?:\A|\s)-D\s*["']?([^\s"']+)["']?""")
NFS_SERVER: Final = Agent("ocf", "heartbeat", "nfsserver")


class Wanted(msgspec.Struct, frozen=True):
    """A primitive, still without its id and operations."""

    name: str
    agent: Agent
    params: dict[str, str] = {}
    """Those without a value are left out."""
    meta: dict[str, str] = {}


class Surroundings(msgspec.Struct, frozen=True, kw_only=True):
    """What a resource inherits or shares."""

    above: tuple[Tag, ...]
    """Its parents, the nearest first."""
    service: tuple[Tag, ...]
    """All resources of its service."""
    exists: Callable[[str], bool]
    """Is there such a file on this machine?"""
    fsids: dict[str, str]
    """The fsid of each directory that is exported, and of each file system that has one."""


def wanted_for(tag: Tag, around: Surroundings) -> list[Wanted] | None:
    """The primitives that do what a resource did, in the order of their start; None if no agent is known."""
    convert = _CONVERTERS.get(tag.name)
    return None if convert is None else convert(tag, around)


def _ocf(tag: Tag, agent: str, params: dict[str, str]) -> list[Wanted]:
    return [Wanted(tag.take("name") or tag.name, Agent("ocf", "heartbeat", agent), params)]


def _taken(tag: Tag, **old_names: str) -> dict[str, str]:
    return {today: tag.take(old) for today, old in old_names.items()}


def _plain(agent: str, **old_names: str) -> Callable[[Tag, Surroundings], list[Wanted]]:
    return lambda tag, _around: _ocf(tag, agent, _taken(tag, **old_names))


def _ip(tag: Tag, _around: Surroundings) -> list[Wanted]:
    address, _, mask = tag.take("address").partition("/")
    tag.ignore("the agent does not need it", "family", "sleeptime", "disable_rdisc", "name")
    params = {"ip": address, "cidr_netmask": mask, "nic": tag.take("prefer_interface")}
    is_watched = parse_boolean(tag.take("monitor_link")) is not False
    return [Wanted(f"ip-{address}", ADDRESS, params | {WATCH_LINK: "" if is_watched else "false"})]


def _mount(tag: Tag, device: str, fstype: str, options: str) -> list[Wanted]:
    tag.ignore("Filesystem checks the mount in its own way", "quick_status", "use_findmnt")
    tag.ignore("only exports need it", "fsid")
    force = str(tag.take_switch("force_unmount")).lower() if tag.get("force_unmount") else ""
    params = {"device": device, "directory": tag.take("mountpoint"), "fstype": fstype, "options": options}
    more = {"force_unmount": force, "run_fsck": "force" if tag.take_switch("force_fsck") else ""}
    return _ocf(tag, "Filesystem", params | more)


def _fs(tag: Tag, _around: Surroundings) -> list[Wanted]:
    if not tag.get("fstype"):
        tag.entry.notice(f"{tag.name} {tag.get('name')}: the file has no fstype, so it is auto: better set the type")
    return _mount(tag, tag.take("device"), tag.take("fstype") or "auto", tag.take("options"))


def _clusterfs(tag: Tag, _around: Surroundings) -> list[Wanted]:
    fstype = tag.take("fstype") or "gfs2"
    if fstype == "gfs":
        text = "DOES NOT RUN: no current kernel reads gfs: move the data to another file system"
    elif is_unlocked(tag):
        text = "with lock_nolock, it is mounted only on the node of its service"
    elif fstype == "gfs2":
        text = "DOES NOT RUN: hashelld has no lock manager (DLM) for gfs2"
    else:
        text = f"check that {fstype} can be mounted on several nodes at once without a lock manager (DLM)"
    tag.entry.notice(f"clusterfs {tag.get('name')}: {text}")
    return _mount(tag, tag.take("device"), fstype, tag.take("options"))


def is_unlocked(tag: Tag) -> bool:
    """Is this a cluster file system without locking? To mount it on two nodes would destroy it."""
    return "lockproto=lock_nolock" in tag.get("options").split(",")


def _netfs(tag: Tag, _around: Surroundings) -> list[Wanted]:
    host, export, fstype = tag.take("host"), tag.take("export") or tag.take("exportpath"), tag.take("fstype") or "nfs"
    device = f"//{host}/{export.lstrip('/')}" if fstype == "cifs" else f"{host}:{export}"
    return _mount(tag, device, fstype, tag.take("options"))


def _bind_mount(tag: Tag, _around: Surroundings) -> list[Wanted]:
    return _mount(tag, tag.take("source"), "none", "bind")


def _lvm(tag: Tag, _around: Surroundings) -> list[Wanted]:
    text = "LVM-activate needs system ids on the volume group (man lvmsystemid); with tags: vg_access_mode=tagging"
    tag.entry.notice(f"lvm {tag.get('name')}: {text}")
    return _ocf(tag, "LVM-activate", _taken(tag, vgname="vg_name", lvname="lv_name") | {"vg_access_mode": "system_id"})


def _nfs_export(tag: Tag, _around: Surroundings) -> list[Wanted]:
    """It only hands the directory on to its clients."""
    tag.ignore("each client becomes an exportfs", "name", "device")
    if not tag.children:
        tag.entry.ignore("it has no client, and so exported nothing", whole=True)
    return []


def _nfs_client(tag: Tag, around: Surroundings) -> list[Wanted]:
    directory = _inherited((tag, *around.above), "path", "mountpoint")
    if not directory:
        tag.entry.notice("it has no path and no file system above it, and so exported nothing", whole=True, warns=False)
        return []
    if len(directory.split()) > 1:
        tag.entry.lose(f"exportfs takes '{directory}' for several directories: use a path without spaces")
        return []
    options = [option for option in tag.take("options").split(",") if option]
    own = next((option.partition("=")[2] for option in options if option.startswith("fsid=")), "")
    fsid = own or _inherited((tag, *around.above), "fsid") or around.fsids.get(directory, "")
    if not fsid:
        fsid = next(
            str(number) for number in range(1, len(around.fsids) + 2) if str(number) not in around.fsids.values()
        )
        tag.entry.notice(f"exportfs needs an fsid, and {directory} gets {fsid}: its clients must mount it again")
    around.fsids[directory] = fsid
    tag.ignore("an export that is gone is always made again", "allow_recover")
    rest = ",".join(option for option in options if not option.startswith("fsid="))
    return _ocf(
        tag, "exportfs", {"clientspec": tag.take("target"), "directory": directory, "options": rest, "fsid": fsid}
    )


def _inherited(tags: tuple[Tag, ...], *keys: str) -> str:
    return next((tag.take(key) for tag in tags for key in keys if tag.get(key)), "")


def _nfs_server(tag: Tag, around: Surroundings) -> list[Wanted]:
    top = _inherited((tag, *around.above), "path", "mountpoint")
    folder = f"{top.rstrip('/')}/{(tag.take('nfspath') or '.clumanager/nfs').lstrip('/')}" if top else ""
    return _ocf(tag, NFS_SERVER.type, {"nfs_shared_infodir": folder})


def _script(tag: Tag, _around: Surroundings) -> list[Wanted]:
    file, name = PurePath(tag.take("file")), tag.take("name")
    if not file.name:
        tag.entry.notice("it names no file, and so ran nothing", whole=True, warns=False)
        return []
    script = file.name
    if str(file.parent) in _INIT_FOLDERS:
        tag.entry.notice(
            f"script {file} becomes lsb:{script}; where a systemd unit exists, use systemd:{script}", warns=False
        )
    else:
        # Its own name might be that of another script in /etc/init.d, which would then run in its place.
        script = "cluster" + re.sub(r"[^\w.]+", "-", str(file.with_name(file.stem)), flags=re.ASCII)
        text = f"it must be in /etc/init.d. On every node: ln -s {file} /etc/init.d/{script}; or make a systemd unit"
        tag.entry.notice(f"script {file} becomes lsb:{script}: {text}")
    return [Wanted(name or script, Agent("lsb", "", script))]


def _apache(tag: Tag, _around: Surroundings) -> list[Wanted]:
    file = tag.take("config_file") or "conf/httpd.conf"
    if not file.startswith("/"):
        file = f"{(tag.take('server_root') or '/etc/httpd').rstrip('/')}/{file}"
    tag.ignore("config_file is a whole path", "server_root")
    return _ocf(tag, "apache", {"configfile": file} | _taken(tag, options="httpd_options", httpd="httpd"))


def _mysql(tag: Tag, _around: Surroundings) -> list[Wanted]:
    tag.ignore("the server's own configuration says where it listens", "listen_address")
    tag.entry.notice(f"mysql {tag.get('name')}: unless the data is in /var/lib/mysql, set datadir, socket and pid")
    config = tag.take("config_file") or "/etc/my.cnf"
    return _ocf(tag, "mysql", {"config": config, "additional_parameters": tag.take("mysqld_options")})


def _postgres(tag: Tag, _around: Surroundings) -> list[Wanted]:
    config, options = tag.take("config_file"), tag.take("postmaster_options")
    given = _DATA_OPTION.search(options)
    data = given[1] if given else str(PurePath(config).parent) if config else "/var/lib/pgsql/data"
    if not given:
        tag.entry.notice(
            f"{tag.name} {tag.get('name')}: pgdata is taken to be {data}; change it if the data is elsewhere"
        )
    rest = _DATA_OPTION.sub("", options).strip()
    return _ocf(
        tag, "pgsql", {"config": config, "pgdba": tag.take("postmaster_user"), "pgdata": data, "start_opt": rest}
    )


def _samba(tag: Tag, _around: Surroundings) -> list[Wanted]:
    name = tag.take("name") or tag.name
    text = "it becomes the units smb and nmb, which read /etc/samba/smb.conf: put the service's settings there"
    tag.entry.notice(f"{tag.name} {name}: {text}")
    return [Wanted(name, Agent("systemd", "", "smb")), Wanted(f"{name}-nmb", Agent("systemd", "", "nmb"))]


def _tomcat(tag: Tag, _around: Surroundings) -> list[Wanted]:
    home = f"/usr/share/{tag.name.replace('-', '')}"
    tag.entry.notice(f"{tag.name} {tag.get('name')}: java_home and catalina_home are the usual ones; check them")
    params = _taken(tag, tomcat_user="tomcat_user", catalina_base="catalina_base", catalina_opts="catalina_options")
    return _ocf(tag, "tomcat", {"java_home": "/usr/lib/jvm/jre", "catalina_home": home} | params)


def _oracle(tag: Tag, _around: Surroundings) -> list[Wanted]:
    """`oracledb` always had a listener, `orainstance` those that it names."""
    sid = tag.take("name")
    params = {"sid": sid} | _taken(tag, home="home", user="user")
    listeners = tag.take("listeners").split() if tag.name == "orainstance" else [tag.take("listener_name")]
    if tag.get("type") not in ("base", "base-11g"):
        tag.notice("type", "only the database and its listener are started; add the other parts by hand")
    tag.ignore("the database and its listener are started", "type", "lockfile")
    agent = Agent("ocf", "heartbeat", "oralsnr")
    more = [
        Wanted(f"{sid}-{one or 'listener'}", agent, params | {"listener": one, "tns_admin": tag.take("tns_admin")})
        for one in listeners
    ]
    return [*_ocf(tag, "oracle", params), *more]


def _listener(tag: Tag, around: Surroundings) -> list[Wanted]:
    sid = next((one.get("name") for one in around.service if one.name in ("orainstance", "oracledb")), "")
    if not sid:
        tag.entry.notice(f"oralistener {tag.get('name')}: oralsnr needs the database: set sid")
    params = _taken(tag, listener="name", home="home", user="user", tns_admin="tns_admin")
    return _ocf(tag, "oralsnr", {"sid": sid} | params)


def _with_same_names(tag: Tag, _around: Surroundings) -> list[Wanted]:
    """The agents for SAP are still the same."""
    params = {key: tag.take(key) for key in tag.attributes if key[0].isupper()}
    name = tag.take("name") or params.get("InstanceName") or params.get("SID") or tag.name
    return [Wanted(name, Agent("ocf", "heartbeat", tag.name), params)]


def _drbd(tag: Tag, _around: Surroundings) -> list[Wanted]:
    text = "disable the drbd service, and ban the clone from nodes that do not have the disk"
    tag.entry.notice(f"drbd {tag.get('name')} becomes a promotable clone of ocf:linbit:drbd: {text}")
    return [Wanted(tag.take("name") or "drbd", Agent("ocf", "linbit", "drbd"), {"drbd_resource": tag.take("resource")})]


def _vm(tag: Tag, around: Surroundings) -> list[Wanted]:
    name = tag.take("name")
    is_libvirt = bool(tag.get("xmlfile")) or tag.take_switch("use_virsh")
    is_xen = tag.take("hypervisor") == "xen"
    uses_xm = not is_libvirt and (tag.get("use_virsh") == "0" or "/etc/xen" in tag.get("path") or is_xen)
    meta: dict[str, str] = {}
    if around.above:
        tag.ignore("in a service, a machine is stopped and started, and does not migrate", "migrate")
    elif tag.take("migrate") in ("", "live", "pause"):
        meta["allow-migrate"] = "true"
    if tag.get("migrate") == "pause":
        tag.notice("migrate", "the machine migrates live, without a pause", warns=False)
    checks = {"monitor_scripts": tag.take("status_program")}
    if uses_xm:
        params = {"xmfile": _vm_file(tag, "/etc/xen", name, around), "name": name}
        return [Wanted(name, Agent("ocf", "heartbeat", "Xen"), params | checks, meta)]
    uri = tag.take("hypervisor_uri")
    params = {
        "config": tag.take("xmlfile") or _vm_file(tag, "/etc/libvirt/qemu", f"{name}.xml", around),
        "hypervisor": uri if uri not in ("", "auto") else "xen:///" if is_xen else "qemu:///system",
        "migration_transport": "ssh",
    }
    tag.ignore("xmlfile names the file", "path", "use_virsh")
    more = _taken(tag, snapshot="snapshot", migrate_options="migrate_options")
    return [Wanted(name, Agent("ocf", "heartbeat", "VirtualDomain"), params | more | checks, meta)]


def _vm_file(tag: Tag, usual: str, name: str, around: Surroundings) -> str:
    """`path` is a list of folders. The one that has the file here counts, or else the first."""
    files = [f"{folder.rstrip('/')}/{name}" for folder in (tag.take("path") or usual).split(":") if folder] or [name]
    found = next(filter(around.exists, files), files[0])
    if others := [file for file in files if file != found]:
        tag.notice(
            "path", f"only one file can be named, and {found} is taken; if it is {' or '.join(others)}, change it"
        )
    return found


_CONVERTERS: Final[dict[str, Callable[[Tag, Surroundings], list[Wanted]]]] = {
    "ip": _ip,
    "fs": _fs,
    "clusterfs": _clusterfs,
    "netfs": _netfs,
    "bind-mount": _bind_mount,
    "lvm": _lvm,
    "drbd": _drbd,
    "nfsexport": _nfs_export,
    "nfsclient": _nfs_client,
    "nfsserver": _nfs_server,
    "nfslock": _nfs_server,
    "script": _script,
    "apache": _apache,
    "mysql": _mysql,
    "postgres-8": _postgres,
    "samba": _samba,
    "smb": _samba,
    "tomcat-5": _tomcat,
    "tomcat-6": _tomcat,
    "oracledb": _oracle,
    "orainstance": _oracle,
    "oralistener": _listener,
    "SAPInstance": _with_same_names,
    "SAPDatabase": _with_same_names,
    "vm": _vm,
    "named": _plain("named", named_config="config_file", named_options="named_options"),
    "openldap": _plain("slapd", config="config_file", services="url_list", parameters="slapd_options"),
    "db2": _plain("db2", instance="instance", dblist="dblist", dbpartitionnum="dbpartitionnum"),
}
"""By the tags of cluster.conf."""
