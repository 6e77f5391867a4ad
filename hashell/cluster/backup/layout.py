"""What each node gets from a backup: its files by their paths, with the saved votes in hashelld.toml. Pure.

Daemons found a cluster only if their files agree, and take its votes from these files. So a file is changed where the
cluster had other votes or nodes than it says, and replaced where it did not agree with the others.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

import msgspec
from msgspec.structs import replace

from hashell.cluster import config_files, instances
from hashell.cluster.backup.contents import KEYS, RECIPES, SECRETS, WEB, Backup, File, SavedNode
from hashell.cluster.config_files import CONFIG_NAME
from hashell.cluster.service import PLAIN, Service
from hashell.editing.setting import set_property
from hashell.errors import Refused
from hashelld.cib.agents_values import without_bans
from hashelld.cib.document import Cib
from hashelld.cib.edit import apply
from hashelld.cib.properties import MAINTENANCE, properties
from hashelld.cib.unsupported import unsupported_diagnostics
from hashelld.cib.verify.admission import inadmissible
from hashelld.cib.verify.configuration import verify
from hashelld.config.file import parse, to_settings
from hashelld.config.problems import ConfigError
from hashelld.config.values import DaemonConfig
from hashelld.model.text import LINES, TOML, TextRefused, text_of
from hashelld.model.wording import listed
from hashelld.wire.log import HIGHEST, LOWEST, Electorate


class NewNode(msgspec.Struct, frozen=True, kw_only=True):
    """A node of the new cluster."""

    config: DaemonConfig
    files: dict[str, File]
    """By their paths."""
    starts_at_boot: bool
    service: Service = PLAIN


class Layout(msgspec.Struct, frozen=True, kw_only=True):
    """The new cluster."""

    nodes: dict[str, NewNode]
    configuration: Cib
    """The saved one, in maintenance."""
    notes: tuple[str, ...]
    """Where the files differ from the saved ones, a sentence each."""


def config_of(content: bytes, folder: str, host: str) -> DaemonConfig:
    """Read a hashelld.toml as the daemon on this host would; `Refused` if it is wrong."""
    path = f"{folder}/{CONFIG_NAME}"
    try:
        return parse(text_of(content, TOML), path, host)
    except TextRefused as refused:
        raise Refused(f"{path}: {refused}") from None
    except ConfigError as error:
        raise Refused(str(error)) from None


def layout_of(backup: Backup, arbiter: Service = PLAIN) -> Layout:
    """What a restore writes, with this service for the arbiter. `Refused` if no cluster would come of it."""
    model = _with_votes(backup, backup.made_on, backup.nodes[backup.made_on])
    nodes = {}
    notes = [] if model == backup.nodes[backup.made_on] else [f"{CONFIG_NAME} gets the votes that the cluster had."]
    for name in backup.members:
        saved, note = _files_for(backup, name, model)
        nodes[str(name)] = _placed(backup, name, saved, arbiter if name == backup.electorate.network_arbiter else PLAIN)
        notes += [note] if note else []
    return Layout(nodes=nodes, configuration=_in_maintenance(without_bans(backup.configuration)), notes=tuple(notes))


def tie_order_of(electorate: Electorate) -> tuple[str, ...]:
    """auto_tie_breaker without nodes that have lost their votes since it was set: no cluster can be given these."""
    possible = {LOWEST, HIGHEST, *(name for name, count in electorate.votes.items() if count)}
    return tuple(word for word in electorate.tie_order if word in possible)


def _files_for(backup: Backup, name: str, model: SavedNode) -> tuple[SavedNode, str]:
    """The files of a node, and how they differ from the saved ones. `model` is the node that made the backup."""
    saved = backup.nodes.get(name)
    if saved is None:
        return _stand_in(backup, name, model)
    with suppress(Refused):
        own = _with_votes(backup, name, saved)
        if _agreed(backup, name, own) == _agreed(backup, backup.made_on, model) and _share_keys(own, model):
            return own, ""
    files = {found: file for found, file in saved.files.items() if not found.startswith(KEYS)}
    files |= {CONFIG_NAME: _renamed(model, name, saved), **model.named(KEYS)}
    told = f"{CONFIG_NAME} or the keys of {name} did not agree with those of {backup.made_on}, which it gets instead."
    return replace(saved, files=files), told


def _stand_in(backup: Backup, name: str, model: SavedNode) -> tuple[SavedNode, str]:
    """The files for a node that could not be read. It gets no secret that may have been another one there."""
    secrets = [{found: file.content for found, file in one.named(SECRETS).items()} for one in backup.nodes.values()]
    names = {found for one in secrets for found in one}
    differing = {found for found in names if len({one[found] for one in secrets if found in one}) > 1}
    files = {found: file for one in backup.nodes.values() for found, file in one.named(SECRETS).items()}
    files = {found: file for found, file in files.items() if found not in differing}
    files |= {CONFIG_NAME: _renamed(model, name, model), **model.named(KEYS), **model.named(RECIPES)}
    told = f"The backup has no files of {name}: it gets those of the other nodes"
    but = f", without {listed(sorted(differing))}, which you have to put there" if differing else ""
    return replace(model, files=files), f"{told}{but}."


def _text(saved: SavedNode) -> str:
    try:
        return text_of(saved.files[CONFIG_NAME].content, TOML)
    except TextRefused as refused:
        raise Refused(f"{CONFIG_NAME}: {refused}") from None


def _renamed(model: SavedNode, name: str, own: SavedNode) -> File:
    """The hashelld.toml of `model` for another node, with the table [node] of `own`."""
    text = config_files.with_node_part(_text(model), _text(own), name)
    return replace(model.files[CONFIG_NAME], content=text.encode())


def _with_votes(backup: Backup, name: str, saved: SavedNode) -> SavedNode:
    """The files of a node, with a hashelld.toml that founds a cluster with the saved votes."""
    order = tie_order_of(backup.electorate)
    order = order if len(order) == 1 else tuple(word for word in order if word not in (LOWEST, HIGHEST))
    wanted = replace(backup.electorate, tie_order=order).with_votes(backup.electorate.votes)
    file = saved.files[CONFIG_NAME]
    if _founds(config_of(file.content, backup.folder, name), wanted, backup.remotes):
        return saved
    content = config_files.with_electorate(_text(saved), wanted, backup.remotes).encode()
    if not _founds(config_of(content, backup.folder, name), wanted, backup.remotes):
        raise Refused(f"{CONFIG_NAME} of {name} does not name all nodes of the cluster: {listed(backup.members)}.")
    return replace(saved, files={**saved.files, CONFIG_NAME: replace(file, content=content)})


def _founds(config: DaemonConfig, wanted: Electorate, remotes: tuple[str, ...]) -> bool:
    if set(config.remotes) != set(remotes):
        return False
    is_disk_right = config.disk is None or wanted.arbiter is not None
    founding = config.founding
    return is_disk_right and founding == replace(wanted, arbiter=None, tie_breaker=founding.tie_breaker)


def _agreed(backup: Backup, name: str, saved: SavedNode) -> object:
    """What has to be equal in the files of all nodes."""
    config = config_of(saved.files[CONFIG_NAME].content, backup.folder, name)
    return config.cluster_name, frozenset(config.nodes), to_settings(config, 0).file_digest


def _keys(saved: SavedNode) -> Iterator[str]:
    """The keys of a node; it sends with the first."""
    files = saved.named(KEYS)
    for name in sorted(files, key=lambda name: int(name.removeprefix(KEYS))):
        try:
            lines = (line.strip() for line in text_of(files[name].content, LINES).split("\n"))
        except TextRefused as refused:
            raise Refused(f"a key file: {refused}") from None
        yield from (line for line in lines if line and not line.startswith("#"))


def _share_keys(one: SavedNode, other: SavedNode) -> bool:
    """Does each accept what the other sends? That holds at every step of a replacement of the key."""
    ours, theirs = list(_keys(one)), list(_keys(other))
    return bool(ours and theirs) and ours[0] in theirs and theirs[0] in ours


def _placed(backup: Backup, name: str, saved: SavedNode, service: Service) -> NewNode:
    """Keys and secrets become root's alone: the daemon takes no others. An instance gets paths that are its own."""
    if service.instance:
        text = instances.instance_text(_text(saved), name, service, len(saved.named(KEYS)))
        saved = replace(
            saved, files={**saved.files, CONFIG_NAME: replace(saved.files[CONFIG_NAME], content=text.encode())}
        )
    config = config_of(saved.files[CONFIG_NAME].content, backup.folder, name)
    keys = {f"{KEYS}{number}": path for number, path in enumerate(config.keys, 1)}
    if config.node != name or config.cluster_name != backup.cluster:
        raise Refused(f"{CONFIG_NAME} of {name} is that of {config.node} in the cluster {config.cluster_name}.")
    if keys.keys() != saved.named(KEYS).keys():
        raise Refused(f"The key files of {name} are not those that its {CONFIG_NAME} names.")
    config_files.check_key("\n".join(_keys(saved)), name)
    files = {path: File(content=saved.files[found].content) for found, path in keys.items()}
    for found, file in saved.files.items():
        if found.startswith(SECRETS):
            files[f"{config.secrets}/{found.removeprefix(SECRETS)}"] = File(content=file.content)
        elif service.instance:
            files |= {service.config: file} if found == CONFIG_NAME else {}
        elif found in (CONFIG_NAME, *WEB) or found.startswith(RECIPES):
            files[f"{backup.folder}/{found}"] = file
    return NewNode(config=config, files=files, starts_at_boot=saved.starts_at_boot, service=service)


def _in_maintenance(saved: Cib) -> Cib:
    """A cluster keeps errors that an earlier release has let in, but a new one would refuse them."""
    cib = saved if properties(saved).is_in_maintenance else apply(saved, set_property(saved, MAINTENANCE, "true"))
    errors = inadmissible(Cib(), cib) or [one for one in (*verify(cib), *unsupported_diagnostics(cib)) if one.is_error]
    if errors:
        raise Refused(f"A new cluster would not take the configuration: {errors[0].message}.")
    if not properties(cib).is_in_maintenance:
        raise Refused(f"The configuration does not let {MAINTENANCE} be switched on.")
    return cib
