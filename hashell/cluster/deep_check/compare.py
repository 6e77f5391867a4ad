"""Compares the files that the nodes have reported, and says which commands make them equal. Pure."""

from __future__ import annotations

import posixpath
import shlex
from collections.abc import Iterator, Mapping
from fnmatch import fnmatchcase
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.cluster.deep_check.messages import FileState, Named, NodeReport, NodeRequest, Origin, Task
from hashell.cluster.deep_check.paths import absent_above, folders_above
from hashell.outcomes.deep_check import DeepEffect, DeepFinding, DeepKind, Fix
from hashelld.model.ids import NodeId
from hashelld.model.options import COMPARE_FILES, COMPARE_FILES_EXCEPT


_PACKAGED: Final = ("/usr/bin/", "/usr/sbin/", "/usr/lib", "/bin/", "/sbin/", "/lib")
_ROOT: Final = "root:root"


class _Use(msgspec.Struct, frozen=True):
    """A resource names a path on a node."""

    node: NodeId
    task: Task
    named: Named


def compare_files(
    requests: Mapping[NodeId, NodeRequest], reports: Mapping[NodeId, NodeReport]
) -> tuple[int, list[DeepFinding]]:
    """How many files were compared, and the findings."""
    namings: dict[tuple[str, Origin, str], dict[str, list[_Use]]] = {}
    for node, report in reports.items():
        for task in requests[node].tasks:
            for named in report.results[task.resource].named:
                paths = namings.setdefault((task.resource, named.origin, named.parameter), {})
                paths.setdefault(named.path, []).append(_Use(node, task, named))
    groups: dict[str, list[list[_Use]]] = {}
    for uses in (uses for paths in namings.values() for uses in paths.values()):
        for path in {path for use in uses for path in use.named.found} or (uses[0].named.path,):
            groups[path] = _joined(groups.get(path, []), uses)
    files = [_File(path, uses, requests, reports) for path in sorted(groups) for uses in groups[path]]
    findings = [one for file in files for one in file.findings()]
    findings += [one for paths in namings.values() for one in _of_own_paths(paths, requests)]
    # The fixes of a file make its folders, too.
    made = {(one.node, folder) for one in findings if one.fixes for folder in folders_above(one.path)}
    kept = [one for one in findings if one.kind is not DeepKind.MISSING or (one.node, one.path) not in made]
    return sum(file.is_compared for file in files), list(dict.fromkeys(kept))


def _joined(groups: list[list[_Use]], uses: list[_Use]) -> list[list[_Use]]:
    """Resources that share a file on some node get one reference. Else each would advise to overwrite the other's."""
    nodes = {use.node for use in uses}
    apart: list[list[_Use]] = []
    shared: list[_Use] = []
    for group in groups:
        if nodes.isdisjoint(use.node for use in group):
            apart.append(group)
        else:
            shared += group
    return [*apart, shared + uses]


def _of_own_paths(paths: Mapping[str, list[_Use]], requests: Mapping[NodeId, NodeRequest]) -> Iterator[DeepFinding]:
    """Report missing files where a parameter with rules names another file on some nodes. They only have to exist."""
    uses = [use for some in paths.values() for use in some if use.named.is_required and not use.named.may_be_data]
    having = {use.node for use in uses if use.named.found}
    if not having or uses[0].named.origin is not Origin.PARAMETER:
        return
    for use in uses:
        path = use.named.path
        is_own = use.task.action.parameters[use.named.parameter] == path and " " not in path
        is_missing = is_own and having.isdisjoint(one.node for one in paths[path])
        if is_missing and not (_exemption(path, use.task) or absent_above((path,), requests[use.node].absent)):
            yield DeepFinding(
                kind=DeepKind.MISSING,
                effect=DeepEffect.FAILS,
                text=f"{path} is missing on {use.node}",
                node=use.node,
                resources=(use.task.resource,),
                path=path,
                advice=f"create it; on the other nodes, {use.named.parameter} names another file",
            )


def _exemption(path: str, task: Task) -> str:
    """The entry of compare-files-except that covers a path."""
    for entry in task.exempt:
        if any(one == entry or fnmatchcase(one, posixpath.normpath(entry)) for one in (*folders_above(path), path)):
            return entry
    return ""


class _File:
    """One path on the nodes that should have the same there."""

    def __init__(
        self, path: str, uses: list[_Use], requests: Mapping[NodeId, NodeRequest], reports: Mapping[NodeId, NodeReport]
    ) -> None:
        self._path, self._uses, self._requests, self._reports = path, uses, requests, reports
        self._origins = {use.named.origin for use in uses}
        self._resources = tuple(dict.fromkeys(use.task.resource for use in uses))
        nodes = dict.fromkeys(use.node for use in uses)
        ways = (path, *(reports[node].real_paths.get(path, path) for node in nodes))
        self._unmounted = {node: mount for node in nodes if (mount := absent_above(ways, requests[node].absent))}
        self._nodes = [node for node in nodes if node not in self._unmounted]
        self._is_found = any(use.named.found for use in uses)
        self._states = {node: reports[node].files[path] for node in self._nodes if path in reports[node].files}
        services = [use for use in uses if use.task.agent.standard != "stonith"]
        self._active = {use.node for use in services if use.task.is_active}
        """Where a fencing device runs says nothing about its files: all nodes call it."""
        self._is_per_node = Origin.LIST not in self._origins and any(use.named.is_per_node for use in uses)
        self._why_skipped = self._reason_to_skip()

    @property
    def is_compared(self) -> bool:
        """Is it a file, and was it looked for on several nodes?"""
        is_file = any(not state.is_folder for state in self._states.values())
        return is_file and len(self._nodes) > 1 and not self._why_skipped

    def findings(self) -> Iterator[DeepFinding]:
        """How each node differs from the reference, and what was left out."""
        if not self._is_found and Origin.LIST not in self._origins:
            return  # A default that is not used, a data directory, or a value that only looks like a path.
        for node, mount in self._unmounted.items():
            provider = self._requests[node].absent[mount]
            yield self._not_checked(f"the files in {mount} on {node}, where {provider} does not run", node)
        if self._why_skipped:
            yield self._not_checked(self._why_skipped)
        elif self._states:
            yield from self._differences()
        elif not self._unmounted:
            text = f"{COMPARE_FILES} names {self._path}, which none of the checked nodes has"
            yield self._finding(DeepKind.FILE, "", text, advice=f"correct {COMPARE_FILES}")

    def _reason_to_skip(self) -> str:
        if entry := next(filter(None, (_exemption(self._path, use.task) for use in self._uses)), ""):
            return f"{entry}, which is in {COMPARE_FILES_EXCEPT}"
        is_program = any(state.mode & 0o111 for state in self._states.values())
        if len(self._nodes) > 1 and not is_program and all(use.named.may_be_data for use in self._uses):
            return f"{self._path}, which may be data; if it is configuration, add it to {COMPARE_FILES}"
        return ""

    def _differences(self) -> Iterator[DeepFinding]:
        readable = {node: state for node, state in self._states.items() if not state.error}
        for node, state in self._states.items():
            if state.error:
                yield self._finding(DeepKind.FILE, node, f"{self._path} cannot be read on {node}: {state.error}")
        if not readable:
            return
        reference = max(readable, key=lambda node: (node in self._active, readable[node].changed_s))
        is_required = any(use.named.is_required for use in self._uses)
        if self._active and self._active.isdisjoint(self._states) and not is_required:
            yield from (self._extra(node) for node, state in readable.items() if not state.is_folder)
            return
        if self._is_per_node:
            yield self._not_checked(f"the content of {self._path}, because each node usually has its own")
        for node in self._nodes:
            if node not in self._states:
                yield self._missing(node, reference)
            elif node in readable and (found := self._changed(node, reference)):
                yield found

    def _extra(self, node: NodeId) -> DeepFinding:
        text = f"{self._path} is on {node}, but not on {min(self._active)}, where the service runs"
        return self._finding(DeepKind.EXTRA, node, text, advice=f"remove it, or add it to {COMPARE_FILES_EXCEPT}")

    def _missing(self, node: NodeId, reference: NodeId) -> DeepFinding:
        found = self._finding(DeepKind.MISSING, node, f"{self._path} is missing on {node}")
        needing = (use.task.resource for use in self._uses if use.node == node and use.named.is_required)
        if resources := tuple(dict.fromkeys(needing)):
            found = replace(found, effect=DeepEffect.FAILS, resources=resources)
        if self._is_per_node:
            return replace(found, advice=f"create one for {node}, like that of {reference}")
        return self._with_copy(found, node, reference)

    def _changed(self, node: NodeId, reference: NodeId) -> DeepFinding | None:
        path, state, wanted = self._path, self._states[node], self._states[reference]
        if state.is_folder != wanted.is_folder:
            text = f"{path} is a {'directory' if state.is_folder else 'file'} on {node}, but not on {reference}"
            return self._finding(DeepKind.CONTENT, node, text, advice="move it away, and check again")
        is_secret = Origin.SECRET in self._origins
        if state.digest and wanted.digest and state.digest != wanted.digest and not self._is_per_node:
            text = (
                f"{path} has {'a different value' if is_secret else 'different content'} on {node} than on {reference}"
            )
            doubt = "" if self._active == {reference} else f"make sure first that the file of {reference} is right"
            return self._with_copy(self._finding(DeepKind.CONTENT, node, text, advice=doubt), node, reference)
        if is_secret or (state.mode, state.owner) == (wanted.mode, wanted.owner):
            return None
        text = f"{path} has {_rights(state, wanted)} on {node}, but {_rights(wanted, state)} on {reference}"
        fixes = [_fix(node, "chown", wanted.owner, path)] if state.owner != wanted.owner else []
        fixes += [_fix(node, "chmod", f"{wanted.mode:o}", path)] if state.mode != wanted.mode else []
        return replace(self._finding(DeepKind.RIGHTS, node, text), fixes=tuple(fixes))

    def _with_copy(self, found: DeepFinding, node: NodeId, reference: NodeId) -> DeepFinding:
        """A compiled program of a package needs its libraries, so a copy would not do."""
        if self._states[reference].is_compiled and self._path.startswith(_PACKAGED):
            return replace(found, advice=f"install the same version of its package on {node} as on {reference}")
        return replace(found, fixes=tuple(self._copying(node, reference)))

    def _copying(self, node: NodeId, reference: NodeId) -> Iterator[Fix]:
        """`cluster copy` makes no folders and links, and sets no owner."""
        path, wanted, state = self._path, self._states[reference], self._states.get(node)
        # `cluster copy` would make the folder of a link's target, but readable for all.
        target = self._reports[reference].real_paths.get(path, path)
        above = ((one, self._reports[reference].files.get(one)) for one in folders_above(target) if state is None)
        private = [one for one, model in above if model and not model.mode & 0o001]
        for step in dict.fromkeys((*folders_above(path), *private, path)):
            model = self._reports[reference].files.get(step)
            if model is None or step in self._reports[node].files:
                continue
            if model.is_folder:
                user, _, group = model.owner.partition(":")
                owner = () if model.owner == _ROOT else ("-o", user, "-g", group)
                real = self._reports[reference].real_paths[step] if model.link else step
                yield _fix(node, "install", "-d", "-m", f"{model.mode:o}", *owner, real)
            if model.link:
                yield _fix(node, "ln", "-sfn", "--", model.link, step)
        if not wanted.is_folder and wanted.link != posixpath.devnull:
            yield _fix(reference, "hashell", "cluster", "copy", path, node)
            if wanted.owner != (_ROOT if state is None else state.owner):
                yield _fix(node, "chown", wanted.owner, path)
        if Origin.SECRET in self._origins and self._requests[node].is_pacemaker:  # It refuses one without its checksum.
            yield _fix(reference, "hashell", "cluster", "copy", f"{path}.sign", node)
        if Origin.UNIT in self._origins:
            yield _fix(node, "systemctl", "daemon-reload")

    def _finding(self, kind: DeepKind, node: str, text: str, *, advice: str = "") -> DeepFinding:
        effect, resources = DeepEffect.UNKNOWN, self._resources
        return DeepFinding(
            kind=kind, effect=effect, text=text, node=node, resources=resources, path=self._path, advice=advice
        )

    def _not_checked(self, text: str, node: str = "") -> DeepFinding:
        """It has no path, so all files of a folder share one."""
        return replace(self._finding(DeepKind.FILE, node, text), effect=DeepEffect.NOT_CHECKED, path="")


def _rights(state: FileState, other: FileState) -> str:
    mode = f"mode {state.mode:o}" if state.mode != other.mode else ""
    owner = f"owner {state.owner}" if state.owner != other.owner else ""
    return " and ".join(filter(None, (mode, owner)))


def _fix(node: str, *words: str) -> Fix:
    return Fix(node, shlex.join(words))
