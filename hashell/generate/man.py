"""The generated manual pages: hashell(1) from the registry of commands, hashell-configure(7) also from the options."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import groupby
from typing import Final

from hashell.generate.limits import limits_page
from hashell.generate.markdown import code, example, page, sentence, table, text
from hashell.generate.pcs import pcs_page
from hashell.generate.tables import levels
from hashell.grammar.bind import COMMON
from hashell.grammar.daily import ways_text
from hashell.grammar.helptext import continued, is_statement
from hashell.grammar.registry import EVERYWHERE, Command, all_commands, commands_of
from hashell.grammar.shells import GLOBAL_OPTIONS
from hashell.grammar.statements import STATEMENTS
from hashell.grammar.syntax import syntax_of, words_of
from hashell.views.redaction.clear_text import ALWAYS, IN_PIPE
from hashelld.model.option import Option
from hashelld.model.options import CLUSTER_PROPERTIES, META_ATTRIBUTES, NODE_ATTRIBUTES, OPERATION_ATTRIBUTES


_SHORT: Final = {"--shadow": "-c", "--file": "-f", "--force": "-F", "--yes": "-y", "--wait": "-w", "--help": "-h"}
_VALUES: Final = {
    "--host": " NAME[,NAME...]",
    "--socket": " PATH",
    "--cib": " FILE",
    "--shadow": " NAME",
    "--file": " PATH",
    "--wait": " [TIME]",
}
_PLAIN: Final = ("resource", "primitive", "group", "node", "nodes", "id", "shadow", "script", "text")
"""The names of these kinds explain themselves."""
_LINE_WIDTH: Final = 72
"""If a command is longer, its options are shown only in the list below it."""

_SHELL: Final = """
hashell manages a high-availability cluster of hashelld daemons.

- Without a command it is a prompt with completion.
- With a command it runs that command and ends.
- With `--file`, or when standard input is not a terminal, it runs one command a line and stops at the first that fails.
- With `--host` it does any of these on a node, by ssh: see OTHER HOSTS in
  [hashell-automation(7)](hashell-automation.7.md).

A command of the level `configure` that is typed at the prompt changes a draft: the cluster takes the whole draft at
`commit`. A single `configure` command behind `hashell` on the command line is committed at once, and so is a file of
statements: `hashell configure <FILE`.

Tab offers what fits in any place, the likely words first, each with its state or purpose. Where you choose the text,
the bottom line says what is expected, and `?` explains more. bash, zsh and fish give the same answers. Where a command
takes several resources, a pattern stands for all that match: `resource stop 'web*'`.

| At the prompt | Effect |
|---|---|
| `status; node show` | Runs one command after the other, up to the first that fails. Also in scripts. |
| `status > FILE` | Writes the output to a file; `>>` adds to it. Also in scripts; not after a statement. |
| `!ls` | Runs a line of sh. |
| `clear` | Clears the screen. In the level `resource`, `clear web` is still `resource clear web`. |
| `resource b`, Up | Finds the last line that begins so. |

`configure show | grep vip` gives the output of a command to another program. Passwords that are masked on the screen
are masked there and in a file, too: use `configure save` for a backup. In a value, such as
`pcmk_host_map=node1:1;node2:2`, `;` only ends the command if a blank and the full name of a command follow, and `>`
only with blanks on both sides. In quotes, neither does.

You can paste several lines, also a session from a guide with its prompts. If a line is wrong, it is at the prompt
again, with the lines after it.

[hashell-tour(7)](hashell-tour.7.md) shows the shell at work. `help` lists the daily commands, and `help all` every
command. `help LEVEL COMMAND` explains one, `help topics` lists short guides, and `help WORD` searches.
"""
_CHANGES: Final = """
Every command that changes something takes `--dry-run`. It then sends no change, writes no file and starts no program
that changes anything. It shows what it would do, the difference in the configuration, and the plan of the cluster. It
is refused where the command would be, as far as the configuration and the status tell. At the level `configure` it
leaves the draft as it is, and shows the plan for the whole draft with this statement. Passwords are masked, also in a
pipe, unless `--show-secrets` is given.

After a change, the command says what the cluster now does; after `--wait`, what it did. Without a terminal this
sentence goes to standard error. With `--json` it is the field `effect`, and `data` has the lists `actions` and
`nowhere`.

```text
hashell# node standby node1 node2 node3
apps and web would run nowhere. Do it anyway? [y/N] y
node1, node2 and node3 are in standby.
The cluster now does: stop web on node1; stop apps on node2. Then apps and web
run nowhere.
```

At a terminal you are asked before a running service would run nowhere, or lose its last promoted instance. `--yes`
agrees. `resource stop web` does not ask about web, but about what would stop with it. Scripts, pipes, `--file`, the
HTTP API and the commands of other clusters, such as `crm` and `pcs`, are never asked this.

A word that begins with `--` is an option, also in the middle of a statement, and never becomes a name. A value can
begin so: `params options=--quiet`. A file that has such a name is loaded only with `--force`.

The file of `--cib` has to exist, except for a command that changes the configuration: that creates it. Only you
can read a new file (mode 0600), because it may get passwords.
"""
_SECRETS: Final = """
Secrets are shown as `******`: on the screen, in pipes, with `--json`, in errors, reports, logs and alerts.
`--show-secrets` shows them in the output of any command but `report`. A secret is:

- The value of a parameter or an attribute whose name contains `passw`, `passphrase` or `secret`, or ends in `_key`,
  `_pass`, `token`, `community`, `credentials`, `cookie` or `_kg`. Names that end in `_file` or `_script` are none.
- The password in a URL, and such a `NAME=VALUE` inside another value.
- A password in the command line of a well-known program, such as `mysql -pPASSWORD`, `redis-cli -a PASSWORD` or
  `curl -u USER:PASSWORD`; the one in `username=USER%PASSWORD` of a CIFS mount; and the path of a web hook.

These commands print secrets without being asked, because programs read them; but not in a dry run:
"""
_SECRETS_MORE: Final = """
`pcs config` stands for all commands of pcs that print a part of the configuration. `crm` prints secrets where hashell's
command of the same name does, except for `crm configure show` without a selection. Stars in the place of a secret are
never stored: a change that has them is refused.

What an agent prints is searched for the values of its secrets. A value stays if it has fewer than three characters, or
is the name of a node or a resource. To keep a secret out of the configuration itself, use `resource secret`.

Control characters and marks that turn the direction of text are left out of all output. JSON and the configure
language write them as escapes, and so does XML where it can; else it has a space. Only `crm_attribute`, `attrd_updater`
and `crm_resource --get-parameter` give a value to a pipe exactly as it is.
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
Errors are told on standard error. With `--json` they are one JSON object there, with the fields `type` (`error`),
`kind` (`refused`, `failed`, `usage`, `unreachable`, `timed-out` or `internal`), `exit_code`, `text` and `problems`.
[hashell-automation(7)](hashell-automation.7.md) describes them.

With `--wait` the exit code is 0 when the change is carried out, 1 when the cluster failed to do so, with the agent's
reason, or when something hinders it, and 4 when the time is over.

A command that cannot have its effect names each obstacle with the command that ends it: maintenance, `is-managed`, a
ban or another constraint, standby, an offline node, stickiness, failures, a ticket or a missing quorum. The obstacle
may be at a resource that this one has to wait for. The change stays in the configuration, and takes effect when the
obstacles are gone. Without `--wait` the exit code is 0. With it, the command fails as soon as the cluster is idle.

    $ hashell resource stop web --wait
    error: The change was made, but:
    web keeps running on node1.
      web is not managed: resource manage web

This holds for a commit, `apply` and `script run`, too: a new resource is to run, a deleted one to stop, one with other
parameters to restart, and one with a new highest preference to move. What the same commit adds is no obstacle, nor is
a missing ticket.

On a terminal, a wait of more than half a second shows a spinner on standard error, with what the command waits for
and the elapsed time. The line is erased when the wait ends. There is no spinner with `--json`, with `TERM=dumb`, when
the output goes to a pipe or a file, or for a job in the background.
"""
_ENVIRONMENT: Final = (
    ("HASHELL_HOST", "Hosts to run commands on, like `--host`; not with `--socket` or `--cib`."),
    ("HASHELL_SOCKET", "Socket of the daemon to talk to."),
    ("HASHELL_CLUSTER", "Kind of cluster: `hashelld`, `pacemaker`, or `auto` (default: what runs on this machine)."),
    ("CIB_shadow", "Shadow to work on, like `--shadow`; not with `--cib`."),
    ("CIB_shadow_dir", "Folder of the shadows that `crm` and `crm_shadow` make: see hashell-tools(7)."),
    ("CIB_file", "CIB file to work on, like `--cib`, unless an option or CIB_shadow says what to work on."),
    ("HASHELL_EDITING", "Key bindings of the prompt: `emacs` (default) or `vi`."),
    ("HASHELL_THEME", "Colours: `default` or `colourblind`."),
    ("HASHELL_PAGER", "Program for output over one screen (`status`: two); `PAGER` if it is not set. Empty: no pager."),
    ("HASHELL_SORT", "`on`: `configure show` sorts by kind and id."),
    ("HASHELL_SSH_USER", "User for ssh to other nodes (`cluster run`, `cluster copy`, `cluster diff`)."),
    ("HASHELL_WAIT", "`on`: every change waits until the cluster has finished acting on it, as with `--wait`."),
    ("HASHELL_DEBUG", "If set, an internal error is shown with its traceback."),
    ("VISUAL", "Editor for `configure edit`; `EDITOR` if it is not set."),
    ("NO_COLOR", "If set, output has no colours."),
)
_FILES: Final = (
    ("/run/hashell/hashelld.sock", "Socket of the daemon."),
    ("~/.ssh/config", "How `--host` reaches a host. Tab offers the names in it."),
    ("~/.config/hashell/settings", "Your preferences, written by `options save`. Environment variables override them."),
    ("~/.local/state/hashell/drafts", "Drafts of the configuration that were not committed."),
    ("~/.local/state/hashell/shadows", "Shadow configurations (level `cib`)."),
    ("~/.local/state/hashell/history", "Lines typed at the prompt, without those that look like secrets; mode 0600."),
    ("~/.cache/hashell", "What `status` and `check` have worked out for the newest state. You may delete it."),
)
_WRITING: Final = """
A command replaces a file as a whole: if it fails, the old file stays. If you name a symbolic link, its target is
written. The file keeps its mode and, as far as you may set it, its owner. `/dev/stdout`, a FIFO or a device is written
to. In a folder such as `/tmp`, a link or FIFO of another user is refused.

Keys, secrets, reports, drafts, shadows and installed programs always get a fixed mode, and a link in their place is
not followed.
"""
_LANGUAGE: Final = """
The configuration of a cluster is a list of statements, in the language of crmsh. You use the same statements at the
prompt, in `configure show` and `configure edit`, and in files for `configure load` and `configure save`.

- One statement a line. A backslash at the end of a line continues the statement on the next line.
- Blanks separate words. In single quotes every character stands for itself. In double quotes, a backslash comes before
  a double quote or a backslash.
- A line that begins with `#` is a comment.
- Files may be UTF-8 or UTF-16. Typographic quotes and dashes, as web pages have them, are read as plain ones outside of
  quotes. What is not clear is refused with its line and column.
- A value may contain tabs and line ends, written as `$'a\\tb\\n'`. The cluster refuses every other control character.
  A value that an earlier release stored with one stays until you change it.
"""


_PROPERTIES: Final = """
Some properties have several names. Setting one changes the others that are written in the same set, and removing one
removes all. If the names have different values, the name in the first column wins. A value that is not valid counts as
the default.

Of several sets, `cib-bootstrap-options` wins, then the set with the highest score, then the last one. Rules in a set
are evaluated only when the DC plans. Everything else, such as a node that has lost its peer or quorum, takes a value
from the sets without rules; if only a set with rules has it, that value counts at all times. So do not put
`maintenance-mode`, `no-quorum-policy`, `transition-delay` or the properties for fencing into a set with rules.

Some options of Pacemaker are accepted and kept, but hashelld does not carry them out. The tables on this page say
which. On a cluster of hashelld, `configure verify` and the commit warn when one of them is not at its default. They do
not warn for a CIB file, which may be meant for Pacemaker.
"""
_PATTERNS: Final = r"""
`location ID /PATTERN/ …` is for all resources whose id matches, and `/!PATTERN/` for all others; in its rules, `%1` to
`%9` stand for what the groups have matched. `fencing_topology pattern:PATTERN …` is for all nodes whose name matches.

A pattern is an extended regular expression of POSIX, as in Pacemaker; see regex(7). It matches anywhere in the name
unless it is anchored with `^` and `$`. `\<`, `\>`, `\b`, `\w` and `\s` work as they do in `grep -E`.

```text
configure location webs /^web[[:digit:]]+$/ -inf: node3
```

hashelld also understands a pattern that relies on Python's syntax, such as `\d` or `(?!…)`. Pacemaker does not, so
`configure verify` names it. A pattern that has a part of each, such as `[[:alpha:]]\d`, is read as POSIX's.

Matching takes bounded time; see [hashell-limits(7)](hashell-limits.7.md).
"""
_OLD: Final = """
What current versions of Pacemaker refuse is changed when you load or type it, and you are told: properties such as
`expected-quorum-votes` are left out, and `default-resource-stickiness` becomes `rsc_defaults resource-stickiness`.
Other old spellings (`ms`, `Master`) still work; `configure upgrade` replaces them.

A CIB file keeps its schema (`validate-with`) as long as that allows what the file contains. Otherwise hashell names the
first schema that does.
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
        "Commands are grouped in levels. At the prompt, the name of a level takes you there, and `up` leaves it.",
        table(("Level", "What it is for"), ((code(name), sentence(help_)) for name, help_ in levels().items())),
        "## COMMANDS",
        "Options that every command takes, such as `--json`, are explained above.",
        *_commands(),
        "## ENVIRONMENT",
        table(("Variable", "Meaning"), _coded(_ENVIRONMENT)),
        "## FILES",
        table(("File", "Content"), _coded(_FILES)),
        _WRITING.strip(),
        "## EXIT STATUS",
        table(("Code", "Meaning"), _coded(_EXIT)),
        _ERRORS.strip(),
        "## SEE ALSO",
        "[hashell-tour(7)](hashell-tour.7.md), [hashell-configure(7)](hashell-configure.7.md), "
        "[hashell-pacemaker(7)](hashell-pacemaker.7.md), [hashell-automation(7)](hashell-automation.7.md), "
        "[hashelld(8)](hashelld.8.md), [hashelld.toml(5)](hashelld.toml.5.md)",
    )
    return page("hashell", 1, "shell of a high-availability cluster", parts)


def _secrets() -> tuple[str, ...]:
    rows = (("Always", ALWAYS), ("Into a pipe or a file", IN_PIPE))
    listed = table(("Clear text", "Commands"), ((when, ", ".join(map(code, sorted(names)))) for when, names in rows))
    return _SECRETS.strip(), listed, _SECRETS_MORE.strip()


def _coded(rows: Iterable[tuple[str, str]]) -> Iterator[tuple[str, str]]:
    return ((code(name), meaning) for name, meaning in rows)


def _commands() -> Iterator[str]:
    for level, commands in groupby(all_commands(), key=lambda one: one.level):
        yield {"": "### Commands without a level", EVERYWHERE: "### Commands of every level"}.get(
            level, f"### Level {level}"
        )
        if level == "configure":
            yield (
                "The statements of the configuration, such as `configure primitive`, are explained in "
                "[hashell-configure(7)](hashell-configure.7.md)."
            )
        for one in commands:
            if not is_statement(one):
                yield from _explained(one)


def _explained(command: Command) -> Iterator[str]:
    """The section about a command: its synopsis, description, options and examples."""
    yield f"#### {text(command.path)}"
    if is_statement(command):
        yield example(line.replace("…", "...") for line in syntax_of(command.name))
    else:
        yield code(_synopsis(command))
    yield text(command.summary)
    yield text(command.details)
    yield text(ways_text(command.path))
    if command.aliases:
        yield f"Other names: {', '.join(map(code, command.aliases))}."
    if command.is_exact:
        yield "The name cannot be abbreviated."
    if is_statement(command):
        yield table(("Word", "Meaning"), ((code(word), sentence(meaning)) for word, meaning in words_of(command.name)))
    else:
        yield table(("Argument", "Meaning"), _options(command))
    if command.examples != (command.path,):
        yield example(line for one in command.examples for line in continued(one, _LINE_WIDTH))


def _synopsis(command: Command) -> str:
    words = " ".join((command.path, *(one.usage for one in command.positionals))).replace("…", "...")
    options = "".join(f" {one.usage}" for one in command.options).replace("…", "...")
    return f"{words}{options}" if len(words + options) <= _LINE_WIDTH else f"{words} [OPTION ...]"


def _options(command: Command) -> Iterator[tuple[str, str]]:
    """The arguments that need an explanation, without those whose names say enough, such as NODE."""
    explained = set(_PLAIN)
    for one in command.parameters:
        if f"--{one.name}" not in COMMON and (one.is_option or one.kind.name not in explained):
            explained |= {one.kind.name} - {"word"}
            yield from ((code(word), sentence(meaning)) for word, meaning in one.explained() if meaning)


def configure_page() -> str:
    """hashell-configure(7)."""
    known = list(STATEMENTS)  # This order suits readers; statements without completion come last.
    statements = sorted(
        filter(is_statement, commands_of("configure").values()),
        key=lambda one: (known.index(one.name) if one.name in known else len(known), one.name),
    )
    parts = (
        "## DESCRIPTION",
        _LANGUAGE.strip(),
        "## STATEMENTS",
        *(part for one in statements for part in _explained(one)),
        "## PATTERNS",
        _PATTERNS.strip(),
        "## OLD CONFIGURATIONS",
        _OLD.strip(),
        "## CLUSTER PROPERTIES",
        "Set them with `configure property NAME=VALUE`, and remove them with `configure property -NAME`.",
        _PROPERTIES.strip(),
        _attributes(CLUSTER_PROPERTIES),
        "## META ATTRIBUTES",
        "They tell the cluster how to treat a resource. Write them behind `meta` in its statement, or set a default "
        "for all resources with `configure rsc_defaults NAME=VALUE`.",
        _attributes(META_ATTRIBUTES),
        "## OPERATION ATTRIBUTES",
        "Write them behind `op OPERATION` in the statement of a resource, or set a default for all operations with "
        "`configure op_defaults NAME=VALUE`.",
        _attributes(OPERATION_ATTRIBUTES),
        "## NODE ATTRIBUTES",
        "`node standby` and `node maintenance` set them.",
        _attributes(NODE_ATTRIBUTES),
        "## SEE ALSO",
        "[hashell(1)](hashell.1.md), [hashelld(8)](hashelld.8.md)",
    )
    return page("hashell-configure", 7, "language of a cluster's configuration", parts)


def _attributes(options: tuple[Option, ...]) -> str:
    rows = (
        (code(one.name), _meaning(one), _values(one), code(one.default or "")) for one in options if not one.deprecated
    )
    return table(("Name", "Meaning", "Value", "Default"), rows)


def _meaning(option: Option) -> str:
    other_names = f"Also called {' or '.join(map(code, option.aliases))}." if option.aliases else ""
    return " ".join(filter(None, (sentence(option.help), other_names, option.notice)))


def _values(option: Option) -> str:
    return ", ".join(map(code, option.values)) if option.kind.value == "enumeration" else option.kind.value
