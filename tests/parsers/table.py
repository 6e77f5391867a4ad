"""Our parsers, each with samples and with a function that takes a text as far as a user's command does.

A function returns whether the text was accepted. It catches only the refusal that the program shows to its user, and
asserts that a refusal has its place and that what was accepted can be written and read again.
"""

from __future__ import annotations

import os
import re
import shlex
import shutil
import sys
from collections.abc import Callable
from contextlib import suppress
from functools import cache
from pathlib import Path

import msgspec

from hashell.client.daemon import DaemonSocket
from hashell.client.pacemaker.corosync import votes_here
from hashell.client.shadow import FileShadows
from hashell.cluster import config_files
from hashell.cluster.recipes.recipe import read_recipe
from hashell.cluster.sbd.disks import read_header, read_slots
from hashell.cluster.sbd.settings import for_hashelld, for_pacemaker, settings_of
from hashell.compat.crmsh import lines as crm
from hashell.errors import HashellError, Refused
from hashell.files import read_file
from hashell.grammar.bind import resolve
from hashell.grammar.classify import classify
from hashell.grammar.completion.complete import complete
from hashell.grammar.lines import first_step
from hashell.grammar.pasted import as_typed, is_unfinished, script, unfolded
from hashell.grammar.words import join, split
from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashell.migration.sources import Order, convert
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.session import Session
from hashell.settings import prefer
from hashell.views.render import show
from hashelld.agents.shims.parse import understand
from hashelld.agents.shims.requests import FixedAnswer
from hashelld.cib.diagnostic import errors
from hashelld.cib.rights.xpath import XPathRefused, parse_xpath, selects
from hashelld.cib.verify.configuration import verify
from hashelld.cib.xml.read import read_xml
from hashelld.cib.xml.tree import XmlImpossible, read_tree
from hashelld.cib.xml.write import write_xml
from hashelld.config.file import load, parse, to_settings
from hashelld.config.problems import ConfigError
from hashelld.config.sbd_file import parse_sbd_file
from hashelld.model.agents.metadata import Metadata, MetadataRefused, parse_metadata
from hashelld.model.duration import format_duration, parse_duration
from hashelld.model.resource import Agent
from hashelld.model.score import format_score, parse_score
from hashelld.model.text import STATEMENTS, TOML, TextRefused
from hashelld.policy.dates import parse_date
from hashelld.wire import client as wire
from tests.parsers import samples
from tests.parsers.samples import Sample, files
from tests.shell.cluster.backups import sealed
from tests.shell.compat.pcs import walk as pcs
from tests.shell.compat.walk.scene import Scene, prepare
from tests.shell.memory import MemoryClient, Shell, TestAgents
from tests.shell.patience import Hasty
from tests.web.server.site import Browser, Site


OWN_SERVERS: set[tuple[str, int]] = set()


class Parser(msgspec.Struct, frozen=True):
    """A row of the table."""

    samples: Callable[[], list[Sample]]
    take: Callable[[bytes, Sample], bool]
    """It is given the damaged sample, and runs in a folder of its own."""
    seeds: int = 150
    """How many the tests try."""


def _file(data: bytes, name: str = "given") -> str:
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_bytes(data)
    return name


def _argument(data: bytes) -> str:
    """The bytes as a program gets them on its command line."""
    return os.fsdecode(data.replace(b"\0", b""))


def _ran(session: Session, *lines: str) -> bool:
    """Run lines and show their results in both forms. Did all succeed?"""
    is_good = True
    for line in lines:
        try:
            outcome = run_line(session, line).outcome
            if outcome is not None:
                show(outcome, sys.stdout, as_json=False)
                show(outcome, sys.stdout, as_json=True)
        except HashellError:
            is_good = False
    return is_good


def _configuration(data: bytes, _sample: Sample) -> bool:
    """Load it with force, which lets most through."""
    shell = Shell("", options=Options(force=True, yes=True, shows_secrets=True))
    shell.enter("configure")
    if not _ran(shell.session, f"load replace {_file(data)}"):
        return False
    _ran(shell.session, "verify", "show", "show xml", "graph", "preview")
    cib = shell.session.draft.cib
    if _ran(shell.session, "commit"):
        _ran(shell.session, "status full", "pcs config")
    if all(found.is_warning for found in verify(cib)):
        again, found = read_cib(format_cib(cib))
        assert not errors(found), f"what `show` prints cannot be read: {errors(found)[0].message}"
        assert len(again.objects) == len(cib.objects), "what `show` prints has other objects"
        with suppress(XmlImpossible):
            read_xml(write_xml(cib))
    return True


def _statements(data: bytes, sample: Sample) -> bool:
    text = data.decode(errors="replace")
    lines = len(text.splitlines())
    for found in errors(read_cib(text)[1]):
        assert 0 < found.line <= lines + 1, f"no place: {found.code}"
    return _configuration(data, sample)


def _cib(data: bytes, sample: Sample) -> bool:
    _ran(Shell("").session, f"simulate {_file(data)}")
    return _configuration(data, sample)


def _is_harmless(session: Session, line: str) -> bool:
    """Damage can make another command of a line, such as `web` or `status --watch`, which runs until it is ended."""
    with suppress(HashellError):
        words = split(line)
        command = resolve(line, words, session.level).command if words else None
        watches = any(word.text == "--watch" for word in words)
        return command is None or not (watches or command.path.startswith(samples.OF_THE_MACHINE))
    return True


def _typed(session: Session, *lines: str) -> bool:
    results = [_is_harmless(session, line) and _ran(session, line) for line in lines]
    return all(results)


def _script(data: bytes, _sample: Sample) -> bool:
    """As a script, as the words of a command line, and as the prompt colours and completes it."""
    line, session = _argument(data), Shell(options=Options(wait_ms=1)).session
    words = [word.text for word in split(line)]
    assert [word.text for word in split(join(words))] == words, "quoted words are read otherwise"
    classify(line, "")
    is_unfinished(line)
    list(unfolded(as_typed(line).split("\n"), ""))
    complete(line, len(line), session)
    _typed(Shell(options=Options(wait_ms=1)).session, join(words))
    try:
        steps = [
            first_step(text, "", takes_programs=False) for _, text in script("", read_file(_file(data), STATEMENTS))
        ]
    except HashellError:
        return False
    return _typed(session, *(step.command for step in steps))


def _crm(data: bytes, _sample: Sample) -> bool:
    shutil.rmtree("shadows", ignore_errors=True)
    session = Shell(options=Options(wait_ms=1, yes=True), shadows=FileShadows(Path("shadows"))).session
    return all(_is_harmless(session, line) and crm.run(session, line) for line in _argument(data).split("\n"))


def _pcs(data: bytes, _sample: Sample) -> bool:
    cluster, options = pcs.Cluster(pcs.CLUSTER), Options(wait_ms=1, tells_effects=False)
    session = Session(cluster, options, agents=pcs.Agents(), programs=pcs.Programs(), patience=Hasty())
    return _typed(session, join([word.text for word in split(_argument(data))]))


@cache
def _scenes() -> list[Scene]:
    prepare(Path.cwd())
    return [Scene(Path.cwd())]


def _tool(data: bytes, sample: Sample) -> bool:
    """The cluster is made again if a line has changed it."""
    words, scenes = [word.text for word in split(_argument(data))], _scenes()
    if not scenes[0].is_untouched:
        scenes[0] = Scene(Path.cwd())
    try:
        return scenes[0].call(shlex.join([sample.text.split()[0], *words[1:]])).code == 0
    except AssertionError as unexpected:  # The scene's own lines are never refused by the daemon.
        if unexpected.args and isinstance(unexpected.args[0], wire.Refused):
            return False
        raise


def _of_agent(data: bytes, sample: Sample) -> bool:
    """The daemon itself reads these lines."""
    words = [word.text for word in split(data.decode(errors="replace"))]
    found = understand((sample.text.split()[0], *words[1:]), "db:0")
    return not isinstance(found, FixedAnswer) or found.code == 0


def _xpath(data: bytes, _sample: Sample) -> bool:
    text = _argument(data)
    try:
        paths = parse_xpath(text)
    except XPathRefused as refused:
        column = refused.column
    else:
        selects(paths, [read_tree('<cib id="web"/>')] * 5)
        return True
    assert 0 < column <= len(text) + 1, "no place"
    return False


def _time(data: bytes, _sample: Sample) -> bool:
    text = _argument(data)
    span_ms, score, at_ms = parse_duration(text), parse_score(text), parse_date(text)
    assert span_ms is None or parse_duration(format_duration(span_ms)) == span_ms, "a duration changes"
    assert score is None or parse_score(format_score(score)) == score, "a score changes"
    uses = ("node standby node1 for", "resource move web node2", "history log --since", "simulate --date")
    _ran(Shell().session, *(f"{use} {join([text])}" for use in uses), "status")
    return (span_ms, score, at_ms) != (None, None, None)


def _importing(kind: str) -> Callable[[bytes, Sample], bool]:
    def take(data: bytes, sample: Sample) -> bool:
        assert sample.path is not None
        folder = next(folder for folder in sample.path.parents if (folder / "words").exists())
        shutil.rmtree("old", ignore_errors=True)
        shutil.copytree(folder, "old")
        _file(data, f"old/{sample.path.relative_to(folder)}")
        for keys in Path("old").glob("authkeys"):
            keys.chmod(0o600)
        name, *nodes, _, own = (folder / "words").read_text().split()
        pairs = [node.split("=") for node in nodes]
        addresses = {node: tuple(value.split(",")) for node, value in pairs if value[0].isdigit()}
        others = {node: f"old/{value}" for node, value in pairs if not value[0].isdigit()}
        if kind == "corosync":
            votes_here(f"old/{name}")
        try:
            made = convert(kind, Order(path=f"old/{name}", own=own, addresses=addresses, files=others), lambda _: "")
        except Refused:
            return False
        if not made.errors:
            parse(made.toml, "hashelld.toml", own)
            assert made.losses or not errors(read_cib(made.configuration)[1]), "the result cannot be read"
        return not made.errors

    return take


def _sbd_file(data: bytes, _sample: Sample) -> bool:
    try:
        found = parse_sbd_file(data)
    except TextRefused:
        return False
    assert all(found.disks)
    return True


def _toml(data: bytes, _sample: Sample) -> bool:
    """The daemon reads it; the shell reads and changes it."""
    path = _file(data, "etc/hashelld.toml")
    for read in (config_files.addresses_in, config_files.own_name_in, lambda text: config_files.command_of(text, "a")):
        with suppress(Refused):
            read(read_file(path, TOML))
    _ran(Shell().session, "cluster add node3=192.0.2.3 --dir etc --dry-run", "cluster export corosync out --dir etc")
    shutil.rmtree("out", ignore_errors=True)
    try:
        config = load(path, "node1")
    except ConfigError:
        return False
    msgspec.msgpack.encode(to_settings(config).founding)
    return True


def _token(data: bytes, _sample: Sample) -> bool:
    try:
        config_files.read_token(_argument(data))
    except Refused:
        return False
    return True


def _backup(data: bytes, _sample: Sample) -> bool:
    """With a right checksum, or nothing behind it would be tried."""
    line = f"cluster restore {_file(sealed(data.decode(errors='replace')))}"
    try:
        for option in ("--check", "--unpack out --dry-run"):
            run_line(Shell().session, f"{line} {option}")
    except Refused:
        return False
    return True


def _backups() -> list[Sample]:
    return [Sample(one.text.rpartition("sha256 ")[0].replace(',"', ', "')) for one in files("cases/backup/*.backup")]


def _tokens() -> list[Sample]:
    key = "A" * 43 + "="
    return [Sample(config_files.make_token(one.text, key)) for one in files("cases/parsers/*.toml")]


def _settings(data: bytes, _sample: Sample) -> bool:
    _file(data, "config/hashell/settings")
    before = dict(os.environ)
    os.environ["XDG_CONFIG_HOME"] = str(Path("config").resolve())
    try:
        prefer(os.environ)
        return _ran(Shell().session, "options show")
    finally:
        os.environ.clear()
        os.environ.update(before)


def _recipe(data: bytes, _sample: Sample) -> bool:
    path = _file(data, f"{Path.home()}/.config/hashell/scripts/mine.crm")
    session = Shell().session
    _ran(session, "script show mine")
    try:
        recipe = read_recipe("mine", read_file(path))
    except Refused:
        return False
    _ran(session, f"script verify mine {' '.join(f'{one.name}=a' for one in recipe.parameters if one.default is None)}")
    return True


class _Described(TestAgents):
    """Each agent has this meta-data."""

    def __init__(self, metadata: Metadata) -> None:
        self._metadata = metadata

    def metadata(self, agent: Agent | str) -> Metadata | None:
        return self._metadata


def _metadata(data: bytes, _sample: Sample) -> bool:
    try:
        agents = _Described(parse_metadata(data.decode(errors="replace")))
    except MetadataRefused:
        return False
    session = Session(MemoryClient(), agents=agents, programs=pcs.Programs(), patience=Hasty())
    lines = ("configure primitive a Web listen=1 mode=tls op monitor", "pcs resource create b ocf:test:Web port=1")
    _ran(session, "ra info Web", "pcs resource describe Web", *lines, "configure default-timeouts web", "verify")
    complete("configure primitive c Web op monitor ", 37, session)
    return True


def _answers() -> list[Sample]:
    """What a daemon sends."""
    answers = map(MemoryClient().ask, (wire.GetCib(), wire.GetStatus(), wire.GetHistory()))
    frames = (msgspec.msgpack.encode(wire.Tell(wire.PROTOCOL, 1, one)) for one in answers)
    return [Sample(frame.decode(errors="surrogateescape")) for frame in frames]


def _answer(data: bytes, _sample: Sample) -> bool:
    try:
        DaemonSocket("socket").decoded(data)
    except Refused:
        return False
    return True


@cache
def _program() -> Browser:
    """A client of a web service that runs until this process ends."""
    port = Site().__enter__().port
    OWN_SERVERS.add(("127.0.0.1", port))
    return Browser(port)


def _request(data: bytes, _sample: Sample) -> bool:
    headers = {"Authorization": "Bearer let-me-in", "Content-Type": "application/json"}
    answer = _program().ask("POST", "/api/v1/preview", data, headers)
    assert answer.status < 500, f"status {answer.status}"
    assert not re.match(r"internal error", answer.json.get("text", "")), answer.text
    return answer.status == 200


def _sbd_settings(data: bytes, _sample: Sample) -> bool:
    """The shell edits sbd's file. The same text stands in for what sbd prints."""
    text = data.decode(errors="surrogateescape")
    read_header(text)
    read_slots(text)
    try:
        edited = for_hashelld(text, disks=("/dev/new",), name="node1")
    except Refused:
        return False
    assert settings_of(for_pacemaker(edited)).disks == ("/dev/new",)
    return True


PARSERS = {
    "configure": Parser(samples.configurations, _statements),
    "cib-xml": Parser(lambda: files("cases/xml/*.xml", "cib/*.xml"), _cib),
    "shell": Parser(samples.shell_lines, _script, 100),
    "crm": Parser(samples.shell_lines, _crm),
    "pcs": Parser(samples.pcs_lines, _pcs),
    "tools": Parser(samples.tool_lines, _tool, 60),
    "agents-commands": Parser(samples.agents_lines, _of_agent, 1000),
    "xpath": Parser(lambda: samples.XPATHS, _xpath),
    "times": Parser(lambda: samples.TIMES, _time),
    "keepalived": Parser(
        lambda: files("cases/import/keepalived/**/*", "cases/parsers/keepalived/*"), _importing("keepalived")
    ),
    "corosync": Parser(lambda: files("cases/import/corosync/**/*"), _importing("corosync")),
    "heartbeat": Parser(lambda: files("cases/import/heartbeat/**/*"), _importing("heartbeat")),
    "cman": Parser(lambda: files("cases/import/cman/**/*"), _importing("cman")),
    "hashelld.toml": Parser(lambda: files("cases/parsers/*.toml"), _toml),
    "sbd": Parser(lambda: samples.SBD_FILES, _sbd_file),
    "sbd-settings": Parser(lambda: files("cases/parsers/sbd-settings"), _sbd_settings),
    "join-token": Parser(_tokens, _token),
    "backup": Parser(_backups, _backup, 60),
    "settings": Parser(lambda: samples.SETTINGS, _settings, 60),
    "recipes": Parser(samples.recipes, _recipe, 60),
    "meta-data": Parser(lambda: files("cases/parsers/meta-data.xml"), _metadata),
    "answers": Parser(_answers, _answer),
    "api": Parser(lambda: samples.REQUESTS, _request),
}
