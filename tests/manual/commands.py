"""Binds command lines with the parsers of hashell, hashelld, pcs and crm. No command is run."""

from __future__ import annotations

import io
import re
from contextlib import redirect_stderr, redirect_stdout
from importlib.util import find_spec

from hashell.api.cli.options import VALUES
from hashell.api.cli.options import parse as parse_options
from hashell.cluster.recipes.catalog import find_recipe, origins
from hashell.cluster.recipes.recipe import Recipe
from hashell.compat.crmsh import lines as crmsh
from hashell.compat.crmsh.arguments import read_arguments
from hashell.compat.crmsh.declared import divided
from hashell.compat.crmsh.table import ROWS
from hashell.compat.pcs import line as pcs
from hashell.compat.pcs.options import admitted
from hashell.compat.pcs.table import find, next_words
from hashell.grammar.bind import Call, Target, call_at
from hashell.grammar.lines import first_step
from hashell.grammar.mistake import BadLine
from hashell.grammar.pasted import script
from hashell.grammar.words import join
from hashell.language.parse import KEYWORDS
from hashelld import cli
from tests.manual.configuration import NODES, Configuration
from tests.manual.pages import Wrong
from tests.manual.unix import calls_in
from tests.shell.grammar.scene import session_of


PLACEHOLDER = re.compile(r"(?<![\w/-])(?!INFINITY)[A-Z][A-Z_-]*\d?(?![\w/])|…|\.\.\.|\$\w")


class Commands:
    """Checks the commands of one page. In a mention, words may be missing or be placeholders, but not be wrong."""

    def __init__(self, configuration: Configuration, *, is_mention: bool = False) -> None:
        self._configuration = configuration
        self._is_mention = is_mention
        self.own_recipe: Recipe | None = None
        """The recipe that the page has printed last. The reader gives it a name."""

    def in_unix_shell(self, text: str) -> None:
        for (program, *words), document in calls_in(text):
            match program.rpartition("bin/")[2], words:
                case "hashell", _:
                    self._hashell(words, document)
                case "hashelld", _ if not self._is_open("".join(words[:1])):
                    self._hashelld(words)
                case "pcs", _:
                    self._pcs(words)
                case "crm", _:
                    self._crm(words, document)
                case "ssh", [_host, *remote]:
                    self.in_unix_shell(" ".join(remote))
                case (("python" | "python3"), ["-m", module, *_]) if not self._is_open(module):
                    if find_spec(module) is None:
                        raise Wrong(f"no module {module}")

    def at_prompt(self, text: str, level: str = "") -> None:
        """Lines for hashell's prompt, or a script. Their statements are verified together."""
        statements: list[str] = []
        for _number, line in script("example", text):
            rest = line
            while rest and not rest.startswith("!"):
                step = first_step(rest, level)
                level, rest = self._command(step.command, level, statements), step.rest
        self._verify(statements)

    def of_help(self, example: str, level: str = "") -> None:
        """The help leaves out the program's name, also where only a Unix shell can supply the input."""
        self.at_prompt(re.sub(r" < \S+$", "", example), level)

    def _is_open(self, text: str) -> bool:
        """Does the text leave something to the reader?"""
        return self._is_mention and PLACEHOLDER.search(text) is not None

    def _hashell(self, words: list[str], document: str) -> None:
        if self._is_mention and words and words[-1] in VALUES and words[0].startswith("-"):
            words = [*words, "VALUE"]
        words, statements = parse_options(words).words, []
        level = self._command(join(words), "", statements)
        if level or not words:
            self.at_prompt(document, level)
        elif document and {"apply", "load"} & set(words[:2]):
            statements.append(document)
        self._verify(statements)

    def _verify(self, statements: list[str]) -> None:
        if statements:
            self._configuration.check("\n".join(statements))

    def _command(self, line: str, level: str, statements: list[str]) -> str:
        """Check one command, and collect its statement. Returns the level of the next command."""
        call = self._bound(line, level)
        if not isinstance(call, Call):
            return level if call is None else call.level
        words = [str(word) for word in call.arguments]
        match call.command.path.split():
            case ["up"]:
                return ""
            case ["pcs"]:
                self._pcs(words)
            case ["cluster", "run" | "rolling"] if words:
                self.in_unix_shell(words[0])
            case ["script", "run" | "verify" | "show" as verb] if words and not self._is_open(words[0]):
                self._recipe(words[0], words[1:], is_complete=verb != "show" and not self._is_mention)
            case ["configure", keyword] if words and not self._is_open(line) and not words[0].startswith("-"):
                if keyword in (*KEYWORDS, "update"):
                    statements.append(f"{keyword} {words[0]}".removeprefix("update "))
        return level

    def _bound(self, line: str, level: str) -> Call | Target | None:
        try:
            return call_at(line, level, None)
        except BadLine as bad:
            for one in bad.mistakes:
                word = line[one.start : one.end]
                is_missing = not word or (word.startswith("--") and " needs " in one.text)
                is_value = not word.startswith("-") and "too many" not in one.text
                if not ((self._is_mention and is_missing) or (is_value and self._is_open(word))):
                    raise Wrong(f"{line}: {one.text}") from None
        return None

    def _recipe(self, name: str, words: list[str], *, is_complete: bool) -> None:
        recipe = self.own_recipe if self.own_recipe and name not in origins() else find_recipe(name)
        given = dict(word.partition("=")[::2] for word in words if not self._is_open(word.partition("=")[0]))
        if is_complete:
            self._configuration.check(recipe.statements(recipe.values(given, NODES)), known=given.values())
        elif unknown := given.keys() - {one.name for one in recipe.parameters}:
            raise Wrong(f"the recipe {name} has no parameter {', '.join(sorted(unknown))}")

    def _hashelld(self, words: list[str]) -> None:
        output = io.StringIO()
        try:
            with redirect_stderr(output), redirect_stdout(output):
                cli._parser().parse_args(words)
        except SystemExit as exited:
            error = output.getvalue().splitlines()[-1]
            if exited.code and not (self._is_mention and re.search(r"are required|expected one argument", error)):
                raise Wrong(error) from None

    def _pcs(self, words: list[str]) -> None:
        line = pcs.parse([*words, "FILE"] if self._is_mention and words[-1:] == ["-f"] else words)
        if not line.words or "help" in line.words[:2] or "--help" in line.options or self._is_open(line.words[0]):
            return
        line = pcs.in_todays_words(line)
        found = find(line.words)
        if found is not None and found[0].function:
            admitted(found[0], () if self._is_open(" ".join(found[1])) else found[1], line.options)
        elif not (self._is_mention and (found or next_words(line.words))):
            raise Wrong(f"pcs {' '.join(words)}: not offered")

    def _crm(self, words: list[str], document: str) -> None:
        words = read_arguments([*words, "FILE"] if self._is_mention and words[-1:] == ["-f"] else words).words
        if not words:
            return
        path, arguments = crmsh.command_of(session_of(""), join(words))
        if (row := ROWS.get(path)) is None or row.function is None:
            self._hashell(words, document)
        if row is not None and (options := divided(row, path, arguments)[1]):
            self._bound(join([*path.split(), *options, "--help"]), "")
