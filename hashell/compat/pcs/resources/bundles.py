"""`pcs resource bundle create`, `update` and `reset`."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Final, TypeVar

from msgspec.structs import replace

from hashell.compat.pcs.job import Changed, Job, as_id, check_new_id, free_name
from hashell.compat.pcs.line import joined, pairs, parts
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.resources.actions import unknown_options
from hashell.compat.pcs.resources.creating import STOPPED
from hashell.compat.pcs.resources.values import put, with_values
from hashelld.model.resource import Bundle, PortMapping, StorageMapping


_KNOWN: Final = {
    "container": (
        "image", "masters", "network", "options", "promoted-max", "replicas", "replicas-per-host", "run-command"
    ),
    "network": ("add-host", "control-port", "host-interface", "host-netmask", "ip-range-start"),
    "port-map": ("id", "internal-port", "port", "range"),
    "storage-map": ("id", "options", "source-dir", "source-dir-root", "target-dir"),
}  # fmt: skip
_TYPES: Final = ("docker", "podman", "rkt")
_NUMBERS: Final = frozenset(
    {"control-port", "host-netmask", "internal-port", "masters", "port", "promoted-max", "replicas",
     "replicas-per-host"}
)  # fmt: skip
_Parts = dict[str, list[tuple[str, ...]]]
_Mapping = TypeVar("_Mapping", PortMapping, StorageMapping)


def create(job: Job) -> Changed:
    """`resource bundle create ID container TYPE NAME=VALUE… network … port-map … storage-map … meta …`."""
    name, given = _read(job)
    type_, *options = joined(given, "container") or ("",)
    if type_ not in _TYPES:
        raise PcsRefused(f"'{'' if '=' in type_ else type_}' is not a valid container type value, use 'docker', "
                         "'podman', 'rkt'")  # fmt: skip
    empty = Bundle(id=as_id(check_new_id(job.cib, name, "bundle name")), container=type_)
    return _anew(job, empty, given | {"container": [tuple(options)]})


def reset(job: Job) -> Changed:
    """`resource bundle reset ID container NAME=VALUE… …`: only the kind of container and the resource in it stay."""
    name, given = _read(job)
    return _anew(job, replace(_bundle(job, name), options=(), network=None, ports=(), storage=(), meta=()), given)


def _anew(job: Job, empty: Bundle, given: _Parts) -> Changed:
    added = {kind: [("add", *words) for words in given.get(kind, ())] for kind in ("port-map", "storage-map")}
    made, is_disabled = _changed(empty, given | added), job.has("--disabled")
    made = replace(made, meta=with_values(made.meta, STOPPED)) if is_disabled else made
    return Changed(put(job.cib, made), expected={made.id: not is_disabled})


def update(job: Job) -> Changed:
    """`resource bundle update ID container … network … port-map add|remove … storage-map add|remove … meta …`."""
    name, given = _read(job)
    return Changed(put(job.cib, _changed(_bundle(job, name), given)))


def _read(job: Job) -> tuple[str, _Parts]:
    given = parts(job.words, (*_KNOWN, "meta"), "id")
    if len(given["id"][0]) != 1:
        raise PcsUsage
    if empty := next((keyword for keyword, found in given.items() if not all(found)), None):
        raise PcsRefused(f"No {empty} options specified")
    return given["id"][0][0], given


def _bundle(job: Job, name: str) -> Bundle:
    found = job.cib.find(name)
    if not isinstance(found, Bundle):
        raise PcsRefused(f"bundle '{name}' does not exist")
    return found


def _changed(bundle: Bundle, given: _Parts) -> Bundle:
    options = _merged(bundle.options, _values("container", joined(given, "container")))
    if "image" not in dict(options):
        raise PcsRefused("required container option 'image' is missing")
    ports, storage = bundle.ports, bundle.storage
    for verb, *words in given.get("port-map", ()):
        ports = (*ports, _port(bundle.id, ports, words)) if verb == "add" else _without(ports, verb, words)
    for verb, *words in given.get("storage-map", ()):
        storage = (*storage, _folder(bundle.id, storage, words)) if verb == "add" else _without(storage, verb, words)
    network = _merged(bundle.network or (), _values("network", joined(given, "network")))
    return replace(
        bundle,
        options=options,
        network=network if network or ports else None,
        ports=ports,
        storage=storage,
        meta=with_values(bundle.meta, pairs(joined(given, "meta"))),
    )


def _values(kind: str, words: Iterable[str]) -> dict[str, str]:
    values = pairs(words)
    if unknown := sorted(values.keys() - _KNOWN[kind]):
        raise PcsRefused(unknown_options(kind, unknown, _KNOWN[kind]))
    for name, value in values.items():
        if name in _NUMBERS and value and not (value.isascii() and value.isdigit()):
            raise PcsRefused(f"'{value}' is not a valid {name} value, use a non-negative integer")
    return values


def _merged(old: tuple[tuple[str, str], ...], values: Mapping[str, str]) -> tuple[tuple[str, str], ...]:
    return tuple((name, value) for name, value in {**dict(old), **dict(sorted(values.items()))}.items() if value)


def _check_one_of(kind: str, values: Mapping[str, str], first: str, second: str) -> None:
    if bool(values.get(first)) == bool(values.get(second)):
        raise PcsRefused(f"exactly one of the {kind} options '{first}' and '{second}' has to be specified")


def _new_id(others: tuple[_Mapping, ...], values: Mapping[str, str], generated: str) -> str:
    used = {one.id or "" for one in others}
    if values.get("id") and values["id"] in used:
        raise PcsRefused(f"'{values['id']}' already exists")
    return values.get("id") or free_name(generated, used)


def _port(bundle: str, others: tuple[PortMapping, ...], words: list[str]) -> PortMapping:
    values = _values("port-map", words)
    _check_one_of("port-map", values, "port", "range")
    port, range_, internal = (values.get(name) or None for name in ("port", "range", "internal-port"))
    if internal and not port:
        raise PcsRefused("If port-map option 'internal-port' is specified, port-map option 'port' must be specified")
    name = _new_id(others, values, f"{bundle}-port-map-{port or range_}")
    return PortMapping(id=name, port=port, internal_port=internal, range=range_)


def _folder(bundle: str, others: tuple[StorageMapping, ...], words: list[str]) -> StorageMapping:
    values = _values("storage-map", words)
    _check_one_of("storage-map", values, "source-dir", "source-dir-root")
    if not values.get("target-dir"):
        raise PcsRefused("required storage-map option 'target-dir' is missing")
    return StorageMapping(
        id=_new_id(others, values, f"{bundle}-storage-map"),
        source_dir=values.get("source-dir") or None,
        source_dir_root=values.get("source-dir-root") or None,
        target_dir=values["target-dir"],
        options=values.get("options") or None,
    )


def _without(mappings: tuple[_Mapping, ...], verb: str, names: list[str]) -> tuple[_Mapping, ...]:
    if verb not in ("delete", "remove") or not names:
        raise PcsRefused("When using 'port-map' or 'storage-map' you must specify either 'add' and options or either "
                         "of 'delete' or 'remove' and id(s)")  # fmt: skip
    if absent := [f"mapping '{name}' does not exist" for name in names if name not in {one.id for one in mappings}]:
        raise PcsRefused(*absent)
    return tuple(one for one in mappings if one.id not in names)
