"""Verifies each example of a page with the checker for its tag."""

from __future__ import annotations

import ast
import configparser
import json
import re
from collections.abc import Iterator
from contextlib import suppress

import yaml

from hashell.client.agents import InstalledAgents
from hashell.cluster.recipes.recipe import MARK, read_recipe
from hashell.errors import HashellError
from hashell.grammar.bind import names_at
from hashell.grammar.registry import LEVELS
from hashell.language.parse import KEYWORDS, parse_text
from hashelld.config.problems import ConfigError
from hashelld.config.reader import Reader
from hashelld.config.toml import read_toml
from hashelld.model.text import TextRefused
from tests.manual.commands import PLACEHOLDER, Commands
from tests.manual.configuration import NODES, Configuration
from tests.manual.pages import INLINE, TAB, Wrong, examples_of, prose_of, typed_in
from tests.manual.unix import check_syntax


_REFUSALS = (
    *(Wrong, HashellError, ConfigError, TextRefused),
    *(SyntaxError, ModuleNotFoundError, json.JSONDecodeError, yaml.YAMLError, configparser.Error),
)
_CALL = re.compile(r"(?:sudo |\w+=\S+ )*(?:\S*bin/)?(?:hashelld?|pcs|crm|python3? -m) (?! )")
_OTHER_CALL = re.compile(r"(?:systemctl|apt-get|dnf|drbdadm|firewall-cmd|curl|cibadmin|crm_\w+) ")
_PROMPT = re.compile(r"^(?:\$|hashell[^#\s]*(?: \w+)?#|[\w-]+#|#(?= hashell )) ", flags=re.MULTILINE)
_EMBEDDED = re.compile(r"(?:(?:cmd|name|unless|command|shell): |=|bin/|'|\$\(|\* (?:root )?)(hashelld? [^'{)\n]*)")
"""A command in another program's file: a task, a unit, a crontab."""
_NO_COMMANDS = ("crm yes", "crm on", "crm respawn", "resource b", "history lost", "configure erase nodes")
"""Inline code that only looks like a command: directives of ha.cf, half a line, output, and a refused line."""
_OPTIONAL = re.compile(r"\s*(?:\[|…|\.\.\.|<Tab>).*")


def mistakes_in(page: str, agents: InstalledAgents, *, is_generated: bool = False) -> Iterator[str]:
    """What is wrong with the examples of a page, each with its line."""
    checker = _Checker(page, agents, is_generated=is_generated)
    if re.search(r"^ *(```|~~~)(?!.*`)", prose_of(page), flags=re.MULTILINE):
        yield "1: a block is not enclosed in two lines of ```"
    for line, tag, text in examples_of(page):
        try:
            checker.check(tag, text)
        except _REFUSALS as wrong:
            yield f"{line}: {f'`{text}`' if tag == INLINE else tag}: {wrong}"


class _Checker:
    def __init__(self, page: str, agents: InstalledAgents, *, is_generated: bool) -> None:
        self._configuration = Configuration(agents)
        self._commands = Commands(self._configuration)
        self._mentions = Commands(self._configuration, is_mention=True)
        self._is_generated = is_generated
        self._other_shells = [name for name in ("pcs", "crm") if f"`{name} " in page]

    def check(self, tag: str, text: str) -> None:
        checkers = {
            INLINE: self._inline,
            "sh": self._sh,
            "console": self._console,
            "crm": self._crm,
            "text": self._text,
            "toml": _toml,
            "python": ast.parse,
            "json": json.loads,
            "yaml": yaml.safe_load,
            "ini": _ini,
        }
        if tag not in checkers:
            raise Wrong(f"tag the block with one of: {', '.join(sorted(checkers.keys() - {INLINE}))}")
        checkers[tag](text)
        if tag in ("yaml", "ini", "text"):
            for command in _EMBEDDED.findall(text.replace("\\\n", "")):
                self._mentions.in_unix_shell(command)

    def _inline(self, text: str) -> None:
        if text in _NO_COMMANDS:
            return
        text = _OPTIONAL.sub(" …", f"configure {text}" if _is_statement(text) else text)
        if not re.search(rf"\bconfigure ({'|'.join(KEYWORDS)}) ", text):  # There, it marks a statement as incomplete.
            text = text.removesuffix(" …")
        first, _, rest = text.partition(" ")
        if _CALL.match(text):
            self._mentions.in_unix_shell(text)
        elif rest and (first in LEVELS or (rest.startswith("--") and first in names_at(""))):
            self._without_program(re.sub(r"(?<=\w)\|\S+", "", text))

    def _without_program(self, line: str) -> None:
        """A command of hashell; in a page about pcs or crmsh, it can also be one of theirs."""
        try:
            self._mentions.at_prompt(line)
        except Wrong:
            for program in self._other_shells:
                with suppress(*_REFUSALS):
                    self._mentions.in_unix_shell(f"{program} {line}")
                    return
            raise

    def _sh(self, text: str) -> None:
        if _PROMPT.search(text):
            raise Wrong("remove the prompt, or tag the block with console")
        check_syntax(text)
        self._commands.in_unix_shell(text)

    def _console(self, text: str) -> None:
        session = list(typed_in(text))
        if not session or not text.startswith(session[0].prompt) or any(_PROMPT.search(one.output) for one in session):
            raise Wrong("each command needs a real prompt, such as $, node1# or hashell(web/node1)#")
        for typed in session:
            if typed.level is None:
                self._sh(typed.line)
            else:
                commands = self._mentions if typed.line.endswith(TAB) else self._commands
                commands.at_prompt(typed.line.removesuffix(TAB), typed.level)

    def _crm(self, text: str) -> None:
        if text.startswith(MARK):
            self._recipe(text)
        else:
            self._configuration.check(text)

    def _recipe(self, text: str) -> None:
        recipe = self._commands.own_recipe = self._mentions.own_recipe = read_recipe("example", text)
        needed = (one.name for one in recipe.parameters if one.default is None)
        given = {name: "192.0.2.9" if name == "ip" else name for name in needed}
        self._configuration.check(recipe.statements(recipe.values(given, NODES)), known=given.values())

    def _text(self, text: str) -> None:
        """Output, grammar or another program's file. Generated pages also have the examples of `help` in this form."""
        lines = text.replace("\\\n", "").splitlines()
        if all(line.startswith(MARK) for line in lines):
            parameters = "".join(f"{MARK} {name}: a value\n" for name in set(re.findall(r"\{(\w+)\}", text)))
            read_recipe("example", f"{MARK} A part of a recipe\n{parameters}{text}primitive one ocf:hashell:Dummy\n")
        for line in lines:
            if _PROMPT.match(line):
                raise Wrong(f"tag a session with console: {line}")
            if PLACEHOLDER.search(line) or " [" in line:
                continue
            if self._is_generated and line.partition(" ")[0] in names_at(""):
                self._commands.of_help(line)
            elif _CALL.match(line) or _OTHER_CALL.match(line) or _is_command(line) or _is_statement(line):
                raise Wrong(f"tag commands with sh or console, and statements with crm: {line}")


def _is_command(line: str) -> bool:
    level, name, *_ = *line.split(" "), ""
    return bool(level) and level in LEVELS and name in names_at(level, is_below=True)


def _is_statement(line: str) -> bool:
    """`node` is a level, too; and output has lines such as `group apps`."""
    keyword, *words = line.split(" ")
    if keyword == "node":
        return ("=" in line or line.endswith(":remote")) and not parse_text(line)[1]
    return keyword in KEYWORDS and any(words[:1]) and (len(words) > 1 or "=" in line)


def _toml(text: str) -> None:
    """A part of hashelld.toml is completed with a cluster of two nodes."""
    nodes = [{"name": name, "addresses": [f"203.0.113.{at}"]} for at, name in enumerate(NODES[:2], 1)]
    document = {"nodes": nodes, **read_toml(text)}
    document["cluster"] = {"name": "web", **document.get("cluster", {})}
    Reader(text, "/etc/hashell/hashelld.toml", document["nodes"][0].get("name", "")).read(document)


def _ini(text: str) -> None:
    """Units of systemd repeat keys, and continue lines with a backslash."""
    configparser.ConfigParser(strict=False, interpolation=None).read_string(text.replace("\\\n", ""))
