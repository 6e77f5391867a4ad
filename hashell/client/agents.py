"""The agents installed on this machine: list them, read their metadata, resolve short names."""

from __future__ import annotations

import os
import stat
import sys
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Final

import msgspec

import hashelld
from hashell.client.agent_folders import CONFIG, agent_folder
from hashell.client.agent_titles import title_in
from hashell.client.demo_folder import FENCE_AGENTS
from hashell.client.port import AgentCall
from hashell.errors import Refused
from hashell.files import NotWritten, Writing, make_folder, write_file
from hashell.settings import DEMO_FOLDER
from hashelld.agents.fence import EXTERNAL, GLUE_PATH, timeout_of
from hashelld.config.plugins import external_dir
from hashelld.config.programs import base_variables
from hashelld.config.reading import content_of
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.device import USELESS_PLUGINS, told_to_device
from hashelld.model.agents.metadata import METADATA_LENGTH_MAX, Metadata, MetadataRefused, Parameter, parse_metadata
from hashelld.model.agents.units import UNIT_SUFFIXES, is_listed, short_name, unit_name
from hashelld.model.checksum import checksum
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.names import FILE
from hashelld.model.resource import Agent
from hashelld.wire.undecodable import UNDECODABLE


if TYPE_CHECKING:
    from hashell.client.units import UnitFacts


STANDARDS: Final = ("heartbeat", "lsb", "ocf", "service", "stonith", "systemd")
METADATA_TIMEOUT_S: Final = 10.0
_OUTPUT_BYTES: Final = 4 * METADATA_LENGTH_MAX
"""A character has up to four bytes."""
OWN_PROVIDER: Final = "hashell"
PROVIDER_ORDER: Final = ("heartbeat", "pacemaker", OWN_PROVIDER)
"""A name without a provider is looked up in these providers first, then in the others in alphabetical order."""

UNIT_FOLDERS: Final = (
    Path("/etc/systemd/system"),
    Path("/run/systemd/system"),
    Path("/run/systemd/generator.early"),
    Path("/run/systemd/generator"),
    Path("/run/systemd/generator.late"),
    Path("/usr/local/lib/systemd/system"),
    Path("/usr/lib/systemd/system"),
    Path("/lib/systemd/system"),
)

_SYSTEM_TYPES: Final = (".target", ".mount", ".automount", ".swap", ".path", ".device", ".slice")

FENCE: Final = "fence_"
COMPILED: Final = ".so"
_DEVICE_CHECKS: Final = {"start": "monitor", "monitor": "monitor", "validate-all": "validate-all"}
_CHECK_TIMEOUT_MS: Final = 60_000
_NO_AGENTS: Final = frozenset({"fence_ack_manual", "fence_check", "fence_node", "fence_tool"})
"""Tools of cman that are named like fencing agents."""
_CACHE_FORMAT: Final = "4"
_OWN_FOLDER: Final = Path(hashelld.__file__).parent / "agents" / "ocf"


class Places(msgspec.Struct, frozen=True, kw_only=True):
    """The folders and files where agents are looked up; tests use their own."""

    ocf_root: Path = Path("/usr/lib/ocf")
    own_agents: Path = _OWN_FOLDER
    """Contains the folder `hashell`."""
    init_scripts: Path = Path("/etc/init.d")
    heartbeat_scripts: Path = Path("/etc/ha.d/resource.d")
    fence_agents: Path = Path("/usr/sbin")
    external_plugins: Path = msgspec.field(default_factory=external_dir)
    systemctl: Path = Path("/usr/bin/systemctl")
    unit_folders: tuple[Path, ...] = UNIT_FOLDERS
    stonith: Path = Path("/usr/sbin/stonith")
    """The program that runs compiled plug-ins."""
    config: str = CONFIG
    """The hashelld.toml whose settings fencing agents get."""
    cache: Path | None = None
    """The folder for cached metadata; None: no cache on disk."""

    @property
    def compiled_plugins(self) -> Path:
        """The plug-ins of cluster-glue that are no programs."""
        return self.external_plugins.parent / "stonith2"


def default_places(environment: Mapping[str, str] = os.environ, config: str = CONFIG) -> Places:
    """The usual places on this machine, with OCF_ROOT, XDG_CACHE_HOME and `ocf_root` of hashelld.toml applied."""
    if demo := environment.get(DEMO_FOLDER):
        return Places(fence_agents=Path(demo, FENCE_AGENTS), config="", cache=Path(demo, "shell", "metadata"))
    cache = environment.get("XDG_CACHE_HOME") or Path("~/.cache").expanduser()
    ocf_root = environment.get("OCF_ROOT") or agent_folder("ocf_root", "/usr/lib/ocf", config)
    return Places(ocf_root=Path(ocf_root), config=config, cache=Path(cache) / "hashell" / "metadata")


class InstalledAgents:
    """Looks agents up on disk when asked; caches their metadata on disk and in memory."""

    def __init__(self, places: Places | None = None) -> None:
        self._places = default_places() if places is None else places
        self._metadata: dict[Agent, Metadata | None] = {}
        self._titles: dict[Agent, str] = {}

    def standards(self) -> tuple[str, ...]:
        """The classes of agents that hashell supports."""
        return STANDARDS

    def providers(self) -> tuple[str, ...]:
        """The providers of OCF agents installed here, in the order in which a short name is looked up."""
        found = {folder.name for folder in _entries(self._places.ocf_root / "resource.d") if folder.is_dir()}
        found |= {folder.name for folder in _entries(self._places.own_agents) if folder.name == OWN_PROVIDER}
        first = [provider for provider in PROVIDER_ORDER if provider in found]
        return (*first, *sorted(found.difference(first)))

    def types(self, standard: str, provider: str = "") -> tuple[str, ...]:
        """The agents of a class, sorted (for ocf: of one provider, or of all); empty for an unknown class."""
        match standard:
            case "ocf":
                chosen = (provider,) if provider else self.providers()
                names = {name for one in chosen for name in _programs(self._ocf_folder(one))}
            case "lsb":
                names = set(_programs(self._places.init_scripts))
            case "heartbeat":
                names = set(_programs(self._places.heartbeat_scripts))
            case "stonith":
                names = {name for name in _programs(self._places.fence_agents) if name.startswith(FENCE)} - _NO_AGENTS
                names |= {EXTERNAL + name for name in _programs(self._places.external_plugins)}
                compiled = {file.stem for file in _entries(self._places.compiled_plugins) if file.suffix == ".so"}
                names |= compiled - USELESS_PLUGINS
            case "systemd":
                names = set(self._units())
            case "service":
                names = set(_programs(self._places.init_scripts)) | set(self._units())
            case _:
                names = set()
        return tuple(sorted(names))

    def agents(self, standard: str | None = None) -> tuple[Agent, ...]:
        """All agents of one class or of all classes."""
        chosen = STANDARDS if standard is None else (standard,)
        return tuple(agent for one in chosen for agent in self._agents_of(one))

    def resolve(self, text: str) -> Agent | None:
        """The agent that a name means: `ocf:heartbeat:IPaddr2`, `ocf:IPaddr2`, `IPaddr2`, `fence_x`, `systemd:nginx`.

        None if it is not installed here. A full name is returned without looking it up.
        """
        parts = text.replace("::", ":", 1).split(":", 2)
        if len(parts) == 3 and parts[0] == "ocf":
            return Agent(*parts) if all(parts) else None
        if parts[0] in STANDARDS and len(parts) > 1:
            name = ":".join(parts[1:])
            if parts[0] != "ocf":
                return Agent(parts[0], "", name) if name else None
            return self._ocf_agent(name)
        if len(parts) == 2:
            return Agent("ocf", parts[0], parts[1]) if self._is_here(Agent("ocf", *parts)) else None
        if text.startswith(("fence_", EXTERNAL)):
            fencing = Agent("stonith", "", text)
            return fencing if self._is_here(fencing) else None
        return self._ocf_agent(text)

    def is_installed(self, agent: Agent) -> bool:
        """Is this agent installed on this machine?"""
        if agent.standard in ("systemd", "service"):
            return is_listed(agent.type, self.types(agent.standard))
        return self._is_here(agent)

    def offered(self) -> Iterator[str]:
        """The full names of the agents to choose from."""
        return (str(agent) for agent in self.agents() if not self._is_part_of_system(agent))

    def title(self, name: str) -> str:
        """What an agent is for, if that is known without running it."""
        agent = self.resolve(name)
        if agent is None:
            return ""
        if self._metadata.get(agent) is not None or not self._titles.get(agent):
            self._titles[agent] = self._title(agent)
        return self._titles[agent]

    def _is_part_of_system(self, agent: Agent) -> bool:
        """Is it a mount, target or the like that only a package provides? It is accepted, but nobody looks for it."""
        if agent.standard not in ("systemd", "service") or not agent.type.endswith(_SYSTEM_TYPES):
            return False
        own = (folder for folder in self._places.unit_folders if folder.parts[-3:-2] != ("lib",))
        return not any(os.path.exists(f"{folder}/{agent.type}") for folder in own)

    def _title(self, agent: Agent) -> str:
        path = self.file_of(agent)
        known = self._metadata.get(agent)
        if known is None and agent.standard in ("systemd", "service"):
            files = (f"{folder}/{unit_name(agent.type)}" for folder in self._places.unit_folders)
            return title_in(Path(next(filter(os.path.exists, files), f"{self._places.init_scripts}/{agent.type}")))
        written = title_in(path) if known is None and path is not None else ""
        if not written and known is None and path is not None:
            known = _load(self._cache_file(path))
        return written or ("" if known is None else title_of(known))

    def metadata(self, agent: Agent | str) -> Metadata | None:
        """The metadata of an agent; None if it is not installed, or has no valid metadata."""
        found = self.resolve(agent) if isinstance(agent, str) else agent
        if found is None:
            return None
        if found not in self._metadata:
            self._metadata[found] = self._read_metadata(found)
        return self._metadata[found]

    def unit_facts(self, names: Iterable[str], limit_s: float) -> tuple[UnitFacts, ...] | None:
        """What systemd says about these units and their relatives; None if it has not said all in time."""
        from hashell.client.units import read_units

        return read_units(str(self._places.systemctl), names, limit_s)

    def call(self, agent: Agent, operation: str, resource: str, parameters: Mapping[str, str]) -> AgentCall | None:
        """How to run an operation of an agent here; None if it is not installed, or does not have the operation."""
        from hashelld.agents.ocf import as_variables, home_of

        if agent.standard not in ("ocf", "stonith"):
            return self._call_of_class(agent, operation, resource, parameters)
        path = self.file_of(agent)
        if path is None or not _is_program(path):
            return None
        if agent.standard == "stonith":
            return self._device_check(path, agent, operation, parameters)
        environment = {
            **base_variables(),
            **home_of(agent),
            "OCF_ROOT": str(self._places.ocf_root),
            "OCF_RA_VERSION_MAJOR": "1",
            "OCF_RA_VERSION_MINOR": "1",
            "OCF_RESOURCE_INSTANCE": resource,
            "OCF_RESOURCE_PROVIDER": agent.provider,
            "OCF_RESOURCE_TYPE": agent.type,
            **{f"OCF_RESKEY_{name}": value for name, value in parameters.items()},
        }
        command: tuple[str, ...] = (str(path), operation)
        if agent.provider == OWN_PROVIDER:
            command, environment["HASHELL_PYTHON"] = ("/bin/sh", *command), sys.executable
        return AgentCall(command=command, environment=environment, parameters=as_variables(parameters))

    def _device_check(
        self, path: Path, agent: Agent, operation: str, parameters: Mapping[str, str]
    ) -> AgentCall | None:
        """Check a device or its parameters; None for every other operation, above all those that switch power."""
        from hashell.client.device_calls import hashelld_caller

        check = _DEVICE_CHECKS.get(operation)
        if check is None or (check == "validate-all" and not agent.type.startswith(FENCE)):
            return None
        if any(set(value) & set("\n\r") for value in told_to_device(parameters).values()):
            return None  # A program that a plug-in calls would read a second line as another option.
        timeout_ms = timeout_of(parameters, check, _CHECK_TIMEOUT_MS)
        try:
            call = hashelld_caller(self._places.config).check(agent, parameters, check, "", timeout_ms)
        except Refused:
            return None
        program = self._places.stonith if path.suffix == COMPILED else path
        return msgspec.structs.replace(call, command=(str(program), *call.command[1:]))

    def _call_of_class(
        self, agent: Agent, operation: str, resource: str, parameters: Mapping[str, str]
    ) -> AgentCall | None:
        """Init scripts, units and Heartbeat's scripts are called as the daemon calls them."""
        from hashell.client.device_calls import SurroundingsByHand
        from hashelld.agents.classes import invocation
        from hashelld.agents.kinds import AgentRefused

        action = Action(
            kind=ActionKind.RESOURCE,
            resource=ResourceId(resource),
            operation=operation,
            agent=agent,
            parameters=dict(parameters),
        )
        if not self.is_installed(agent):
            return None
        try:
            called = invocation(action, NodeId(os.uname().nodename), SurroundingsByHand(), os.path.exists)
        except AgentRefused:
            return None
        path = self.file_of(agent)
        command = called.argv if path is None else (str(path), *called.argv[1:])
        return AgentCall(command=command, environment=base_variables() | called.environment, action=action)

    def _read_metadata(self, agent: Agent) -> Metadata | None:
        path = self.file_of(agent)
        if path is None or agent.standard not in ("ocf", "stonith") or not _is_program(path):
            return None
        kept = self._cache_file(path)
        found = _load(kept)
        if found is None:
            found = self._ask(agent, path)
            if found is not None:
                _keep(kept, found)
        return found

    def _ask(self, agent: Agent, path: Path) -> Metadata | None:
        if agent.type.startswith(EXTERNAL) and agent.standard == "stonith":
            return _plugin_metadata(agent, path)
        written = self._written(agent, path)
        if written is None or len(written) > METADATA_LENGTH_MAX:
            return None
        try:
            return parse_metadata(written)
        except MetadataRefused:
            return None

    def metadata_text(self, agent: Agent) -> str | None:
        """The XML by which an agent describes itself; None if it is not installed, or is of a class that has none."""
        path = self.file_of(agent)
        if path is None or agent.standard not in ("ocf", "stonith") or not _is_program(path):
            return None
        return self._written(agent, path)

    def _written(self, agent: Agent, path: Path) -> str | None:
        """Run the agent's meta-data operation."""
        environment = base_variables() | {"OCF_ROOT": str(self._places.ocf_root)}
        if agent.provider == OWN_PROVIDER:
            command, environment["HASHELL_PYTHON"] = ["/bin/sh", str(path), "meta-data"], sys.executable
        elif agent.standard == "ocf":
            command = [str(path), "meta-data"]
        elif not agent.type.startswith(FENCE):
            command = [str(self._places.stonith), "-t", agent.type, "-m"]
        else:
            command = [str(path), "-o", "metadata"]
        return _run(command, environment, METADATA_TIMEOUT_S)

    def _agents_of(self, standard: str) -> Iterator[Agent]:
        if standard != "ocf":
            yield from (Agent(standard, "", name) for name in self.types(standard))
            return
        for provider in self.providers():
            yield from (Agent("ocf", provider, name) for name in self.types("ocf", provider))

    def _ocf_agent(self, name: str) -> Agent | None:
        candidates = (Agent("ocf", provider, name) for provider in self.providers())
        return next((agent for agent in candidates if self._is_here(agent)), None)

    def _is_here(self, agent: Agent) -> bool:
        path = self.file_of(agent)
        return path is not None and _is_program(path)

    def file_of(self, agent: Agent) -> Path | None:
        """The file of an agent; None for classes without files, and for names that contain a path."""
        name = agent.type.removeprefix(EXTERNAL) if agent.standard == "stonith" else agent.type
        if any("/" in part or part.startswith((".", "_")) for part in (name, agent.provider)) or not name:
            return None
        match agent.standard:
            case "ocf":
                return self._ocf_folder(agent.provider) / name if agent.provider else None
            case "lsb":
                return self._places.init_scripts / name
            case "heartbeat":
                return self._places.heartbeat_scripts / name
            case "stonith":
                if agent.type.startswith(EXTERNAL):
                    return self._places.external_plugins / name
                is_compiled = not name.startswith(FENCE) and name not in USELESS_PLUGINS
                return self._places.compiled_plugins / f"{name}.so" if is_compiled else self._places.fence_agents / name
            case _:
                return None

    def _ocf_folder(self, provider: str) -> Path:
        if provider == OWN_PROVIDER:
            return self._places.own_agents / provider
        return self._places.ocf_root / "resource.d" / provider

    def _units(self) -> Iterator[str]:
        """The names of the installed units, and of templates as `name@`; empty if there is no systemctl."""
        if not _is_program(self._places.systemctl):
            return
        for folder in self._places.unit_folders:
            for entry in _entries(folder):
                if entry.name.endswith(UNIT_SUFFIXES) and FILE.accepts(entry.name):
                    yield short_name(entry.name)

    def _cache_file(self, path: Path) -> Path | None:
        """The cache file of an agent's metadata; its name changes when the agent changes."""
        if self._places.cache is None:
            return None
        try:
            mtime_ns = path.stat().st_mtime_ns
        except OSError:
            return None
        key = checksum(f"{_CACHE_FORMAT}\0{path}\0{mtime_ns}".encode(), 16).hex()
        return self._places.cache / f"{key}.json"


def title_of(metadata: Metadata) -> str:
    """What an agent is for, in one line."""
    return " ".join((metadata.shortdesc or metadata.longdesc.partition(". ")[0]).split())


def _plugin_metadata(agent: Agent, path: Path) -> Metadata | None:
    """A script of cluster-glue describes only its parameters, or at least names them."""
    environment = base_variables() | {"PATH": GLUE_PATH}
    told = _run([str(path), "getinfo-xml"], environment, METADATA_TIMEOUT_S) or ""
    title = (_run([str(path), "getinfo-devname"], environment, METADATA_TIMEOUT_S) or "").strip()
    if told.strip():
        with suppress(MetadataRefused):
            found = parse_metadata(f'<resource-agent name="{agent.type}">{told}</resource-agent>')
            return msgspec.structs.replace(found, shortdesc=title)
    names = _run([str(path), "getconfignames"], environment, METADATA_TIMEOUT_S) or ""
    parameters = tuple(Parameter(name=name) for name in names.split())
    return Metadata(agent=agent.type, shortdesc=title, parameters=parameters) if parameters else None


def _entries(folder: Path) -> Iterator[Path]:
    """The entries of a folder; none if it cannot be read."""
    try:
        yield from folder.iterdir()
    except OSError:
        return


def _programs(folder: Path) -> Iterator[str]:
    """The names of the programs in a folder, without hidden and auxiliary files."""
    return (entry.name for entry in _entries(folder) if not entry.name.startswith((".", "_")) and _is_program(entry))


def _is_program(path: Path) -> bool:
    """Is this an executable file? This package's own agents are run with sh, and compiled plug-ins by `stonith`."""
    try:
        found = path.stat()
    except OSError:
        return False
    is_run_by_others = path.parent == _OWN_FOLDER / OWN_PROVIDER or path.suffix == COMPILED
    return stat.S_ISREG(found.st_mode) and (bool(found.st_mode & 0o111) or is_run_by_others)


def _run(command: list[str], environment: dict[str, str], timeout_s: float) -> str | None:
    """The standard output of a program; None if it fails, takes too long or prints too much."""
    from hashell.client.output import output_of

    try:
        ended = output_of(command, environment=environment, timeout_s=timeout_s, limit=_OUTPUT_BYTES)
    except OSError:
        return None
    return ended.out if ended.code == 0 else None


def _load(file: Path | None) -> Metadata | None:
    """Read cached metadata; None if the file is missing or damaged."""
    if file is None:
        return None
    try:
        return msgspec.json.decode(content_of(file), type=Metadata)
    except (OSError, *UNDECODABLE):
        return None


def _keep(file: Path | None, metadata: Metadata) -> None:
    """Cache metadata for the next shell; if the disk is full or read-only, there is just no cache."""
    if file is None:
        return
    with suppress(NotWritten):
        make_folder(file.parent, 0o700)
        write_file(file, msgspec.json.encode(metadata), Writing.INSTALL, is_cache=True)
