"""The generated manual pages: hashell(1) from the registry of commands, hashell-configure(7) also from the options."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import groupby
from typing import Final

from hashell.distributions import OF_MANUAL, fitted
from hashell.generate import language
from hashell.generate.limits import limits_page
from hashell.generate.markdown import code, example, page, sentence, table, text
from hashell.generate.pcs import pcs_page
from hashell.generate.tables import levels
from hashell.grammar.bind import COMMON
from hashell.grammar.completion.shells import GLOBAL_OPTIONS
from hashell.grammar.completion.statements import STATEMENTS
from hashell.grammar.daily import WAYS, counterpart_text
from hashell.grammar.helptext import continued, is_statement
from hashell.grammar.index import SHORT_FORMS
from hashell.grammar.kinds import DRY_RUN
from hashell.grammar.registry import EVERYWHERE, Command, all_commands, commands_of
from hashell.grammar.syntax import WORDS, syntax_of, words_of
from hashell.grammar.topics import DEVICE_TOPICS, Topic
from hashell.views.redaction.clear_text import ALWAYS, IN_PIPE
from hashelld.model.option import Option
from hashelld.model.options import CLUSTER_PROPERTIES, META_ATTRIBUTES, NODE_ATTRIBUTES, OPERATION_ATTRIBUTES


_SHORT: Final = {"--shadow": "-c", "--file": "-f", "--force": "-F", "--yes": "-y", "--wait": "-w", "--help": "-h"}
_VALUES: Final = {
    "--host": " NAME[,NAME...]",
    "--socket": " PATH",
    "--cluster": " KIND",
    "--cib": " FILE",
    "--shadow": " NAME",
    "--file": " PATH",
    "--wait": " [TIME]",
}
_PLAIN: Final = ("resource", "primitive", "group", "node", "nodes", "id", "shadow", "script", "text", "device")
"""The names of these kinds explain themselves."""
_LINE_WIDTH: Final = 72
"""If a command is longer, the options that are explained below it are left out of its synopsis."""
_SHARED_MIN: Final = 3
"""An argument that so many commands of a level have is explained once, at the start of the level."""
_WORDS_MAX: Final = 5
"""A longer list of literal words is explained only with the first command that takes them."""
_USUAL_OPTIONS: Final = ("--dry-run", "--wait", "--json")

_LEVEL_TITLES: Final = {"": "### Commands without a level", EVERYWHERE: "### Commands of every level"}
_LEVEL_NOTES: Final = {
    "constraint": "[hashell-constraints(7)](hashell-constraints.7.md) explains how to choose and combine constraints.",
    "configure": "The statements of the configuration, such as `configure primitive`, are explained in "
    "[hashell-configure(7)](hashell-configure.7.md).",
}

_SHELL: Final = """
hashell manages a high-availability cluster. This page is the command reference. If you are new to hashell, or want to
know how to do a task, start with [hashell(7)](hashell.7.md) (`man 7 hashell`).

- Without a command, hashell opens an interactive prompt.
- With a command, it runs that command and exits.
- With `--file`, or if standard input is not a terminal, it runs one command per line and stops at the first failure.
- With `--host`, it does any of these on a node, over ssh; see [hashell-automation(7)](hashell-automation.7.md).

`help` lists the everyday commands, and `help all` lists every command. `help LEVEL COMMAND` explains a command, often
with more examples than this page. `help topics` lists short guides, and `help WORD` searches.

## THE PROMPT

A prompt such as `hashell(web/node1!)configure*#` shows the cluster, the node that the shell is connected to, and the
current level. It can contain these marks:

| Mark | Meaning |
|---|---|
| `!` | The cluster has a warning or a critical problem. Run `status` to see it. |
| `?` | The shell cannot get the status of the cluster. |
| `*` | Your draft has uncommitted changes. |

Tab completes commands, names and values, and shows the state or purpose of each. Everyday commands are listed first.
Where you have to enter your own text, the bottom line shows what is expected, and `?` explains more. Completion also
works in bash, zsh and fish. A command that takes several resources accepts a pattern: `resource stop 'web*'`.

| Input | Effect |
|---|---|
| `status; node show` | Runs the commands in order until one fails. This also works in scripts. |
| `status > FILE` | Writes the output to a file; `>>` appends. This also works in scripts, but not after a statement. |
| `!ls` | Runs a command in sh. |
| `clear` | Clears the screen. At the `resource` level, `clear web` still means `resource clear web`. |
| `resource b`, Up | Recalls the last line that starts with this text. |
| Ctrl-Z | Suspends the shell. After `fg`, your line and your draft are still there. |

`configure show | grep vip` pipes the output to another program; for passwords, see SECRETS. Within a value such as
`pcmk_host_map=node1:1;node2:2`, `;` ends the command only if a space and a full command name follow, and `>` redirects
only if it has spaces on both sides. Neither is special inside quotes.

You can paste several lines, even with the prompts of an example session. If a line has an error, it reappears at the
prompt for editing, together with the remaining lines.

If the shell refuses a line but can tell what you meant, the error ends with `Try:` and the whole command. The prompt
puts that into the next line: Enter runs it, and Ctrl-C drops it.
This works for misspelled words, commands of other levels, and common commands of pcs, systemctl, kubectl and git.
Such a line runs at once only if it changes nothing and is not misspelled, as with `systemctl is-active web`.
"""
_WITHOUT_LEVEL: Final = """
You can leave out the level if only one level has the command, and you write its name in full: `standby node1`,
`why web`. `constraint` and `stonith` do not count for that, and their commands always need them.
`nodes` is `node show`, and `resources` is `resource status`. Commands that fence, delete objects or data, or
stop daemons need their level. So do all that change something and belong neither to `resource` nor to `node`, except
`quorum` and `backup`. The short forms are: {}.

Inside a level, its own names and their abbreviations come first. Inside `configure`, only the short forms that change
nothing work. `crm` takes short forms only at its prompt.
"""
_CHANGES: Final = """
**Changes take effect immediately, unless you have entered the `configure` level.**

| Where you give a `configure` command | What happens |
|---|---|
| On the command line, after `hashell` | The change is committed immediately. |
| At the top level of the prompt | The change is committed immediately. |
| Inside the level, after typing `configure` by itself | The change goes into a draft until you type `commit`. |
| In a file of statements: `hashell configure <FILE` | The statements are committed at the end of the file. |

Every command that changes something accepts `--dry-run`. A dry run shows what the command would do, how the
configuration would change, and how the cluster would react. It does not change the cluster, a file or the draft. It is
refused if the configuration or status shows that the real command would be. Inside the `configure` level, it shows the
plan for the whole draft plus the new statement. Passwords are masked, even in a pipe, unless you give `--show-secrets`.

After a change, the command reports what the cluster is about to do or, with `--wait`, what it did. Without a terminal,
this report goes to standard error. With `--json`, it is in the field `effect`, and `data` contains the lists `actions`
and `nowhere`.

On a terminal, hashell asks for confirmation if a change would leave a running service with nowhere to run or without a
promoted instance, if a rename would restart it, or if a plain `failback` would move several. `--yes` skips the
question. `resource stop web` asks only if other services would stop with web. These questions are never asked in
scripts, pipes, `--file`, the HTTP API, or compatibility commands such as `crm` and `pcs`. But there, too, a change for
which hashelld would fence a node needs a confirmation or `--force`. If the plan becomes worse while a question is open,
you are asked again.

What leaves a stopped or unmanaged group or clone stays stopped or unmanaged, except on Pacemaker.

A word that begins with `--` is always an option and never a name, even in the middle of a statement. A file that uses
`--` at the start of a name is loaded only with `--force`. Values are not affected: `params options=--quiet`.

A command that changes the configuration creates the `--cib` file if necessary; for other commands, the file must exist.
A new file has mode 0600, because it may contain passwords.
"""
_SECRETS: Final = """
Secrets are masked as `******` in output, JSON, errors, reports, logs and alerts, except by the commands in the table
below. **`hashell configure show | cat` and `hashell configure show >FILE` print them in clear text.** `--show-secrets`
reveals them in the output of any command except `report`. hashell treats these as secrets:

- The value of a parameter or attribute whose name contains `passw`, `passphrase` or `secret`, or ends in `_key`,
  `_pass`, `token`, `community`, `credentials`, `cookie` or `_kg`. Names that end in `_file` or `_script` are exempt.
- A `NAME=VALUE` pair with one of these names inside another value.
- The password in a URL or in `username=USER%PASSWORD` of a CIFS mount, and the path of a webhook.
- A password in the command line of a well-known program, such as `mysql -pPASSWORD`, `redis-cli -a PASSWORD` or
  `curl -u USER:PASSWORD`.

Because programs read their output, the following commands print secrets in clear text, except in a dry run:
"""
_SECRETS_MORE: Final = """
The second row applies if the standard output of hashell itself is not a terminal. A `|` or `>` that you type at the
prompt gets the mask, so use `configure save` for a backup.

`pcs config` stands for all pcs commands that print part of the configuration. `crm` prints secrets whenever the hashell
command of the same name does, except for `crm configure show` without a selection. A change that contains the mask in
place of a secret is refused.

A resource's secrets are also masked in the output of its agent, unless they are shorter than three characters or equal
to the name of a node or resource. To keep a secret out of the configuration itself, see
[hashell-security(7)](hashell-security.7.md).

Control characters and bidirectional text marks are removed from all output. JSON and the configure language escape
them; XML escapes them where possible and otherwise uses a space. Only `crm_attribute`, `attrd_updater` and
`crm_resource --get-parameter` write a value to a pipe unchanged.
"""
_EXIT: Final = (
    ("0", "Done."),
    ("1", "Refused or failed. Nothing was changed unless the message says so."),
    ("2", "The command line is wrong."),
    ("3", "No cluster answers."),
    ("4", "Timed out, or it is not known whether the change was made."),
    ("5", "With `--exit-code`: `apply` has changed something, or would."),
)
_ERRORS: Final = """
`check` has its own exit codes, which are listed with the command. Errors go to standard error. With `--json`, an error
is one JSON object; see [hashell-api(7)](hashell-api.7.md).

### Waiting for a change

With `--wait`, the exit code is 0 if the change has taken effect, 1 if it failed or is blocked, and 4 on a timeout.

A command waits for the resources that it names, and for those that the cluster starts, stops or moves because of it.
Another service that is failing or starting neither delays it nor changes its exit code. All commands wait for a
fencing. A standby also waits for any action on its node. While a node is joining, a stop waits for it, and so does a
change that needs it; in maintenance mode, they fail instead. Afterwards, "The cluster did" lists what happened, with a
warning for each failed action.

`crm_resource --wait`, `pcs status wait`, `history latest` and the procedures `cluster rolling`, `restart` and `restore`
wait for the whole cluster, except for the retries of what was already failing.

A change can be blocked by maintenance, `is-managed`, a ban or another constraint, standby, an offline node, stickiness,
failures, a ticket or a loss of quorum. It can also be blocked at a resource that it depends on. The command lists each
obstacle and how to remove it. The change remains in the configuration and takes effect once the obstacles are gone.
Without `--wait`, the exit code is 0. With `--wait`, the command fails as soon as nothing is left to do:

```console
$ hashell resource stop web --wait
error: The change was made, but:
web keeps running on node1.
  web is not managed: resource manage web
```

The same applies to a commit, `apply` and `script run`. They expect a new resource to start, a deleted one to stop, one
with changed parameters to restart, and one with a new preferred node to move. Settings added by the same commit and
missing tickets do not count as obstacles.
"""
_ENVIRONMENT: Final = (
    ("HASHELL_HOST", "Hosts to run commands on, like `--host`; not with `--socket` or `--cib`."),
    ("HASHELL_SOCKET", "Socket of the daemon to talk to."),
    ("HASHELL_CLUSTER", "Kind of cluster: `hashelld`, `pacemaker`, or `auto` (default: what runs on this machine)."),
    ("CIB_shadow", "Shadow to work on, like `--shadow`; not with `--cib`."),
    ("CIB_shadow_dir", "Directory for the shadows of `crm` and `crm_shadow`; see hashell-pacemaker(7)."),
    ("CIB_file", "CIB file to work on, like `--cib`, unless an option or CIB_shadow selects something else."),
    ("HASHELL_EDITING", "Key bindings of the prompt: `emacs` (default) or `vi`."),
    ("HASHELL_THEME", "Colours: `default` or `colourblind`."),
    ("HASHELL_PAGER", "Pager for more than one screen (two for `status`), or empty for none. Default: `PAGER`."),
    ("HASHELL_SORT", "`on`: `configure show` sorts by kind and id."),
    ("HASHELL_SSH_USER", "The user as whom ssh logs in to other nodes; see hashell-nodes(7)."),
    ("HASHELL_WAIT", "`on`: every change waits until the cluster has finished acting on it, as with `--wait`."),
    ("HASHELL_DEBUG", "If set, an internal error is shown with its traceback."),
    ("VISUAL", "Editor for `configure edit`; `EDITOR` if it is not set."),
    ("NO_COLOR", "If set, output has no colours."),
    (
        "LANG",
        "Text is UTF-8 in every locale. In a locale with another character set, a terminal gets ASCII symbols, and a "
        "shell that pip has installed needs PYTHONUTF8=1 for names of files in UTF-8.",
    ),
)
_FILES: Final = (
    ("/run/hashell/hashelld.sock", "Socket of the daemon."),
    ("~/.ssh/config", "How `--host` reaches a host. Tab offers the names in it."),
    ("~/.config/hashell/settings", "Your preferences, written by `options save`. Environment variables override them."),
    ("~/.local/state/hashell/drafts", "Drafts of the configuration that were not committed."),
    ("~/.local/state/hashell/shadows", "Shadow configurations (level `cib`)."),
    ("~/.local/state/hashell/history", "Lines typed at the prompt, without those that look like secrets; mode 0600."),
    ("~/.cache/hashell", "Cached results of `status`, `check` and the prompt. It is safe to delete."),
)
_WRITING: Final = """
Files are replaced atomically: if a command fails, the old file remains. A file keeps its mode and, if your permissions
allow, its owner. For a symbolic link, the target is written. `/dev/stdout`, FIFOs and devices are written directly.
In a shared directory such as `/tmp`, a link or FIFO that belongs to another user is refused.

Keys, secrets, reports, drafts, shadows and installed programs always get a fixed mode, and are never written through a
symbolic link.
"""


def pages() -> dict[str, str]:
    """The generated pages: file name -> Markdown."""
    return {
        "hashell.1.md": shell_page(),
        "hashell-configure.7.md": configure_page(),
        "hashell-pcs.7.md": pcs_page(),
        "hashell-limits.7.md": limits_page(),
    }


def shell_page() -> str:
    """hashell(1)."""
    options = (
        (code(f"{f'{_SHORT[name]}, ' if name in _SHORT else ''}{name}{_VALUES.get(name, '')}"), sentence(help_))
        for name, help_ in GLOBAL_OPTIONS.items()
    )
    parts = (
        "## SYNOPSIS",
        "`hashell [OPTION ...] [LEVEL] [COMMAND] [ARGUMENT ...]`",
        "## DESCRIPTION",
        _SHELL.strip(),
        "## OPTIONS",
        table(("Option", "Meaning"), options),
        "## CHANGES",
        _CHANGES.strip(),
        "## SECRETS",
        *_secrets(),
        "## LEVELS",
        "Commands are grouped in levels. At the prompt, the name of a level takes you there, and `up` leaves it. "
        "A hint such as `node online node2` works in every level. `constraint` and `stonith` have the words of pcs. "
        "Alone, they show their subject; `cd stonith` takes you there. Inside `configure`, the constraints and devices "
        "that they add, change or delete go into the draft.",
        table(("Level", "What it is for"), ((code(name), sentence(help_)) for name, help_ in levels().items())),
        _WITHOUT_LEVEL.strip().format(", ".join(map(code, SHORT_FORMS))),
        "## COMMANDS",
        "Common options, such as `--json` and `--dry-run`, are explained above. Arguments that several commands of a "
        "level share are explained at its start. You can abbreviate command names, "
        "except for these, which interrupt or delete something: "
        f"{', '.join(code(one.path) for one in all_commands() if one.is_exact)}.",
        "Some jobs can be done in several ways. The manual and the hints use the usual one:",
        table(("Job", "Usual way", "Other ways"), _ways()),
        *_commands(),
        "## EXAMPLES OF FENCING DEVICES",
        "[hashell-fencing(7)](hashell-fencing.7.md#hypervisors-and-redfish) has the details. The packages and paths "
        "here are those of Debian 13; `help` shows those of your system.",
        *(part for topic in DEVICE_TOPICS.values() for part in _topic(topic.on(OF_MANUAL))),
        "## ENVIRONMENT",
        table(("Variable", "Meaning"), _coded(_ENVIRONMENT)),
        "## FILES",
        table(("File", "Content"), _coded(_FILES)),
        _WRITING.strip(),
        "## EXIT STATUS",
        table(("Code", "Meaning"), _coded(_EXIT)),
        _ERRORS.strip(),
        "## SEE ALSO",
        "[hashell(7)](hashell.7.md), [hashell-tour(7)](hashell-tour.7.md), "
        "[hashell-configure(7)](hashell-configure.7.md), [hashell-automation(7)](hashell-automation.7.md), "
        "[hashelld(8)](hashelld.8.md), [hashelld.toml(5)](hashelld.toml.5.md)",
    )
    return page("hashell", 1, "shell of a high-availability cluster: commands, options and exit codes", parts)


def _secrets() -> tuple[str, ...]:
    rows = (("Always", ALWAYS), ("Into a pipe or a file", IN_PIPE))
    listed = table(("Clear text", "Commands"), ((when, ", ".join(map(code, sorted(names)))) for when, names in rows))
    return _SECRETS.strip(), listed, _SECRETS_MORE.strip()


def _coded(rows: Iterable[tuple[str, str]]) -> Iterator[tuple[str, str]]:
    return ((code(name), meaning) for name, meaning in rows)


def _ways() -> Iterator[tuple[str, str, str]]:
    for job, (usual, *others) in WAYS.items():
        yield job.capitalize(), code(usual), ", ".join(map(code, others))


def _commands() -> Iterator[str]:
    for level, of_level in groupby(all_commands(), key=lambda one: one.level):
        commands = [one for one in of_level if not is_statement(one)]
        shared = _shared_arguments(commands)
        yield _LEVEL_TITLES.get(level, f"### Level {level}")
        yield _LEVEL_NOTES.get(level, "")
        yield "Several commands of this level take these arguments:" if shared else ""
        yield table(("Argument", "Meaning"), shared)
        for one in commands:
            own = [row for row in _arguments(one) if row not in shared]
            yield from _section(one, code(_synopsis(one, own)), table(("Argument", "Meaning"), own))


def _shared_arguments(commands: Iterable[Command]) -> list[tuple[str, str]]:
    """The rows that many of these commands have.

    A word with two such meanings stays with its commands. So does a special --dry-run: the others have the usual one.
    """
    counts = Counter(row for one in commands for row in _arguments(one))
    frequent = [row for row, count in counts.items() if count >= _SHARED_MIN and row[0] != "`--dry-run`"]
    meanings = Counter(word for word, _meaning in frequent)
    return [(word, meaning) for word, meaning in frequent if meanings[word] == 1]


def _topic(topic: Topic) -> Iterator[str]:
    yield f"### help {topic.name}"
    yield text(f"{topic.summary} {topic.text}")
    for step, *commands in topic.steps:
        yield text(f"{step}:")
        yield example(line for one in commands for line in continued(one, _LINE_WIDTH))


def _statement(command: Command) -> Iterator[str]:
    syntax = example(line.replace("…", "...") for line in syntax_of(command.name))
    return _section(command, syntax, _placeholders(row for row in words_of(command.name) if row not in WORDS.items()))


def _section(command: Command, synopsis: str, arguments: str) -> Iterator[str]:
    """The section about a command: its synopsis, description, arguments and examples."""
    yield f"#### {text(command.path)}"
    yield synopsis
    yield text(command.summary)
    yield text(command.details)
    yield text(counterpart_text(command.path))
    if command.aliases:
        yield f"Other names: {', '.join(map(code, command.aliases))}."
    yield arguments
    yield example(line for one in _examples(command) for line in continued(fitted(one, OF_MANUAL), _LINE_WIDTH))


def _examples(command: Command) -> Iterator[str]:
    """Those that show more than the synopsis, and more than an earlier example with a common option added."""
    known = {command.path, command.name}
    for one in command.examples:
        plain = " ".join(word for word in one.split() if word not in _USUAL_OPTIONS)
        if plain not in known and not _has_only_a_name(command, plain):
            known.add(plain)
            yield one


def _has_only_a_name(command: Command, line: str) -> bool:
    """Is the example like `resource stop web`?"""
    takes_name = bool(command.positionals) and command.positionals[0].kind.name in _PLAIN
    return takes_name and re.fullmatch(r" \w[\w-]*", line.removeprefix(command.path)) is not None


def _placeholders(rows: Iterable[tuple[str, str]]) -> str:
    return table(("Placeholder", "Meaning"), ((code(word), sentence(meaning)) for word, meaning in rows))


def _synopsis(command: Command, own_rows: Iterable[tuple[str, str]]) -> str:
    whole = command.usage.replace("…", "...")
    if len(whole) <= _LINE_WIDTH:
        return whole
    below = {word.strip("`").split()[0] for word, _meaning in own_rows}
    kept = [one for one in command.parameters if not one.is_option or f"--{one.name}" not in below]
    if len(kept) == len(command.parameters):
        return whole
    named = (one.usage for one in kept if f"--{one.name}" not in _USUAL_OPTIONS)
    return " ".join((command.path, *named, "[OPTION …]")).replace("…", "...")


def _arguments(command: Command) -> Iterator[tuple[str, str]]:
    """The arguments that need an explanation, without those whose names say enough, such as NODE."""
    explained = set(_PLAIN)
    for one in command.parameters:
        is_common = f"--{one.name}" in (*COMMON, "--show-secrets") or one.kind is DRY_RUN
        if is_common or (not one.is_option and one.kind.name in explained):
            continue
        explained |= {one.kind.name} - {"word"}
        first = _first_with(one.explained()) if len(one.explained()) > _WORDS_MAX else command
        if first is command:
            yield from ((code(word), sentence(meaning)) for word, meaning in one.explained() if meaning)
        else:
            yield code(one.placeholder), f"As for {code(first.path)}."


def _first_with(rows: list[tuple[str, str]]) -> Command:
    return next(command for command in all_commands() if any(one.explained() == rows for one in command.parameters))


def configure_page() -> str:
    """hashell-configure(7)."""
    known = list(STATEMENTS)  # This order suits readers; statements without completion come last.
    statements = sorted(
        filter(is_statement, commands_of("configure").values()),
        key=lambda one: (known.index(one.name) if one.name in known else len(known), one.name),
    )
    parts = (
        "## DESCRIPTION",
        language.DESCRIPTION.strip(),
        "## STATEMENTS",
        "In daily work, `resource create`, `stonith create` and the level `constraint` write these statements for you.",
        "In a file, or inside the `configure` level, omit the word `configure`. The syntax uses these placeholders:",
        _placeholders(sorted(WORDS.items())),
        *(part for one in statements for part in _statement(one)),
        "## RULES",
        language.RULES.strip(),
        "## RESOURCE SETS",
        language.SETS.strip(),
        "## PATTERNS",
        language.PATTERNS.strip(),
        "## OLD CONFIGURATIONS",
        language.OLD.strip(),
        "## CLUSTER PROPERTIES",
        "Set them with `configure property NAME=VALUE`, and remove them with `configure property -NAME`.",
        language.PROPERTIES.strip(),
        _attributes(CLUSTER_PROPERTIES),
        "## META ATTRIBUTES",
        "They control how the cluster treats a resource. Write them after `meta` in its statement, or set a default "
        "for all resources with `configure rsc_defaults NAME=VALUE`.",
        _attributes(META_ATTRIBUTES),
        "## OPERATION ATTRIBUTES",
        "Write them after `op OPERATION` in the statement of a resource, or set a default for all operations with "
        "`configure op_defaults NAME=VALUE`.",
        _attributes(OPERATION_ATTRIBUTES),
        "## NODE ATTRIBUTES",
        "`node standby` and `node maintenance` set them.",
        _attributes(NODE_ATTRIBUTES),
        "## DEVICE PARAMETERS",
        language.DEVICES.strip(),
        table(("Parameter", "Default", "Meaning"), language.DEVICE_PARAMETERS),
        language.DEVICE_TIMEOUTS.strip(),
        "## IGNORED OPTIONS",
        language.IGNORED.strip(),
        _ignored((*CLUSTER_PROPERTIES, *META_ATTRIBUTES, *OPERATION_ATTRIBUTES, *NODE_ATTRIBUTES)),
        "## SEE ALSO",
        "[hashell(7)](hashell.7.md), [hashell(1)](hashell.1.md), [hashell-concepts(7)](hashell-concepts.7.md), "
        "[hashell-constraints(7)](hashell-constraints.7.md)",
    )
    return page("hashell-configure", 7, "statements, rules, properties, meta attributes and device parameters", parts)


def _attributes(options: tuple[Option, ...]) -> str:
    rows = (
        (code(one.name), _meaning(one), _values(one), code(one.default or ""))
        for one in options
        if not one.deprecated and not _why_ignored(one)
    )
    return table(("Name", "Meaning", "Value", "Default"), rows)


def _ignored(options: Iterable[Option]) -> str:
    """A list of the options without any effect; those with the same reason share an item."""
    names: dict[str, list[str]] = {}
    for one in options:
        if not one.deprecated and (reason := _why_ignored(one)):
            names.setdefault(reason, []).append(code(one.name))
    return "\n".join(f"- {', '.join(found)}: {text(reason)}." for reason, found in names.items())


def _why_ignored(option: Option) -> str:
    """The reason and the alternative; empty if at least some values of the option have an effect."""
    if option.ignored is None or option.ignored.values:
        return ""
    return "; ".join(filter(None, (option.ignored.why, option.ignored.instead)))


def _meaning(option: Option) -> str:
    other_names = f"Also called {' or '.join(map(code, option.aliases))}." if option.aliases else ""
    return " ".join(filter(None, (sentence(option.help), other_names, option.notice)))


def _values(option: Option) -> str:
    return ", ".join(map(code, option.values)) if option.kind.value == "enumeration" else option.kind.value
