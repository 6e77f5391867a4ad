"""The program `hashell`: parse the command line, run a command, a script or the prompt, and report errors.

Modules are imported where they are needed, so that a single command does not load the prompt.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping
from typing import TYPE_CHECKING, Final, cast

import hashelld.linux_only  # noqa: F401 - ends the program on other systems
from hashell.caller import CALLER
from hashell.client.connect import FILE, BackEnd, choose, connect, keep_files_in_demo, keep_going
from hashell.client.variables import FILE as CIB_FILE
from hashell.client.variables import SHADOW, file_named, refuse_others, shadow_named
from hashell.errors import HashellError, Refused, TimedOut, Usage, error_for, report_of
from hashell.settings import CHECK_NODE, HASHELLD, HOST, PACEMAKER, SERVE, prefer
from hashell.start import EXIT_INTERRUPTED, EXIT_PIPE, collect_less_often, report_errors_of_threads
from hashell.views.redaction.streams import complain, complain_in_json, say


if TYPE_CHECKING:
    from hashell.api.host.command import Hosts
    from hashell.grammar.scope import Scope
    from hashell.run import Ran
    from hashell.session.session import Session


EXIT_UNKNOWN: Final = 3
"""The exit code with which `check` tells a monitoring system that the state is unknown."""
TAB: Final = "--tab"
"""How the completions of bash, zsh and fish call the program: the name of the shell and the line follow."""
TAB_LIMIT_S: Final = 4.0
"""After this time, Tab answers without a cluster or an agent that is silent."""
_FLAGS: Final = {
    "--json": "json",
    "--yes": "yes",
    "-y": "yes",
    "--force": "force",
    "-F": "force",
    "--dry-run": "dry_run",
    "--show-secrets": "shows_secrets",
    "--version": "version",
    "--help": "help",
    "-h": "help",
}
_VALUES: Final = {
    "--host": "host",
    "--socket": "socket",
    "--cluster": "cluster",
    "--cib": "cib",
    "--shadow": "shadow",
    "-c": "shadow",
    "-f": "file",
    "--file": "file",
    "--complete": "complete",
    "--names": "names",
}


class Arguments:
    """The parsed command line: flags, options with values, and the words of the command."""

    __slots__ = ("flags", "values", "wait_ms", "words")

    def __init__(self) -> None:
        self.flags: set[str] = set()
        self.values: dict[str, str] = {}
        self.words: list[str] = []
        self.wait_ms: int | None = None
        """How long --wait may take; None: no time was given."""


def parse(argv: list[str]) -> Arguments:
    """Parse the options before the command; the first word that is not an option starts the command. Raises `Usage`."""
    arguments = Arguments()
    rest = list(argv)
    while rest and rest[0].startswith("-") and rest[0] != "-":
        word = rest.pop(0)
        if word == "--":
            break
        name, equals, value = word.partition("=") if word.startswith("--") else (word, "", "")
        if name in ("--wait", "-w"):
            arguments.flags.add("wait")
            arguments.wait_ms = _limit(value if equals else rest.pop(0) if rest and _is_time(rest[0]) else "")
        elif name in _FLAGS and not equals:
            arguments.flags.add(_FLAGS[name])
        elif name in _VALUES:
            if not equals and not rest:
                raise Usage(f"{name} needs a value")
            arguments.values[_VALUES[name]] = value if equals else rest.pop(0)
        else:
            raise Usage(f"unknown option {word}; hashell --help lists them")
    arguments.words = rest
    _check(arguments)
    return arguments


def _check(arguments: Arguments) -> None:
    """Raise `Usage` for options that do not go together."""
    if arguments.words and "file" in arguments.values:
        raise Usage("give a command or a script (-f), not both")
    if "dry_run" in arguments.flags and not arguments.words:
        raise Usage("--dry-run needs a command; in a script or at the prompt, write it after a command")
    if "cib" in arguments.values and "socket" in arguments.values:
        raise Usage("use --cib (a file) or --socket (a daemon), not both")
    if "cluster" in arguments.values and arguments.values.keys() & {"cib", "socket"}:
        raise Usage("use --cluster, --cib (a file) or --socket (a daemon of hashelld), not several of them")


def _is_time(text: str) -> bool:
    return text[:1].isdigit()  # No command begins with a digit.


def _limit(text: str) -> int | None:
    if not text:
        return None
    from hashelld.model.duration import parse_duration

    limit_ms = parse_duration(text)
    if not limit_ms:
        raise Usage(f"--wait takes a time such as 30s or 2min, not '{text}'")
    return limit_ms


def entry() -> None:
    """The installed scripts of earlier releases call this, too. Text is UTF-8, also where the locale is ASCII."""
    if sys.getfilesystemencoding() == "ascii":
        os.execv(sys.executable, [sys.executable, "-X", "utf8", *sys.orig_argv[1:]])  # noqa: S606 - this very program
    report_errors_of_threads()
    code = main(sys.argv[1:])
    sys.stderr.flush()
    os._exit(code)  # Everything is closed. To take the interpreter apart would cost as much as many a command.


def main(argv: list[str]) -> int:
    """Run the program, and return its exit code."""
    try:
        code = _run(argv)
        sys.stdout.flush()
    except HashellError as error:
        if _is_check(argv):
            say(f"HASHELL UNKNOWN - {str(error).partition(chr(10))[0]}\n")
            return EXIT_UNKNOWN
        _complain(error, as_json="--json" in argv)
        return error.exit_code
    except BrokenPipeError:
        # The reader has closed the pipe. Discard buffered output, which would fail again at exit.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return EXIT_PIPE
    except KeyboardInterrupt:
        return EXIT_INTERRUPTED
    except Exception as bug:  # noqa: BLE001 - users see one line, not a traceback
        _complain(error_for(bug), as_json="--json" in argv)
        return 1
    return code


def _is_check(argv: list[str]) -> bool:
    """Is this the command for monitoring systems? They read standard output, and have exit codes of their own."""
    words = iter(argv)
    for word in words:
        if word in _VALUES:
            next(words, None)
        elif not word.startswith("-"):
            return word == "check"
    return False


def _run(argv: list[str]) -> int:
    if argv[:1] == [TAB] and len(argv) > 2:
        return _tab(argv[1], argv[2], argv[3:])
    if argv == [SERVE]:
        from hashell.api.host.server import serve

        prefer(os.environ)
        return serve(main, lambda line: _back_end(parse(line)))
    if argv == [CHECK_NODE]:
        from hashell.cluster.deep_check.on_node import answer_request

        say(answer_request(), is_exact=True)
        return 0
    arguments = parse(argv)
    hosts = _hosts(arguments)
    prefer(os.environ)
    if "version" in arguments.flags:
        from hashelld import __version__

        say(f"hashell {__version__}\n")
        return 0
    if "help" in arguments.flags and not arguments.words:
        from hashell.grammar.helptext import usage_help
        from hashell.views.render import show

        show(usage_help(), sys.stdout, is_tty=sys.stdout.isatty())
        return 0
    if hosts is not None and (code := _on_host(hosts, argv, arguments)) is not None:
        return code
    os.environ.pop(HOST, None)  # What this shell starts, such as the shells of a demo, stays here, too.
    _follow_variables(arguments)
    back_end = _back_end(arguments)
    keep_files_in_demo(os.environ, back_end)
    if "names" in arguments.values and _quick_names(arguments, back_end):
        return 0
    collect_less_often()
    session = _session(arguments, back_end)
    try:
        return _dispatch(arguments, session, back_end)
    finally:
        session.client.close()


def _back_end(arguments: Arguments) -> BackEnd:
    values = arguments.values
    return choose(os.environ, cib=values.get("cib"), socket=values.get("socket"), cluster=values.get("cluster"))


def _hosts(arguments: Arguments, environment: Mapping[str, str] = os.environ) -> Hosts | None:
    """The other machines that the line is for; None if it is for this one, or has come from another one."""
    if CALLER.get() is not None or not ("host" in arguments.values or environment.get(HOST)):
        return None
    from hashell.api.host.command import hosts_for

    return hosts_for(arguments.values, environment)


def _on_host(hosts: Hosts, argv: list[str], arguments: Arguments) -> int | None:
    """The exit code of the line on another machine; None if it needs no cluster, and so stays here."""
    from hashell.api.host.command import run_there
    from hashell.api.host.tab import answer_from

    if "complete" in arguments.values:
        say(answer_from(hosts, argv, TAB_LIMIT_S) or "")
    if arguments.values.keys() & {"complete", "names"}:
        return 0  # Without quick names, bash asks with --tab.
    return run_there(hosts, argv, arguments.words, arguments.values)


def _follow_variables(arguments: Arguments) -> None:
    """CIB_shadow stands for --shadow, and CIB_file for --cib, unless options say what to work on."""
    values, is_pcs = arguments.values, arguments.words[:1] == ["pcs"]
    if is_pcs:
        refuse_others(os.environ)
    if values.keys() & {"cib", "shadow"}:
        return
    if shadow := shadow_named(os.environ):
        values["shadow"], told = shadow, f"{SHADOW} is set: this works on the shadow {shadow}"
    elif not values.keys() & {"socket", "cluster"} and (file := file_named(os.environ)):
        values["cib"], told = file, f"{CIB_FILE} is set: this works on the file {file}"
    else:
        return
    if not (
        is_pcs or values.keys() & {"complete", "names"} or "--json" in arguments.words or "json" in arguments.flags
    ):
        _warn((f"{told}, not on the cluster.",))


def _dispatch(arguments: Arguments, session: Session, back_end: BackEnd) -> int:
    for way in ("complete", "names"):
        if way in arguments.values:
            return _complete(session, arguments.values[way])
    if arguments.words:
        if "help" in arguments.flags:
            arguments.words.insert(0, "help")
        return _one_shot(session, arguments.words, back_end)
    keep_going(session.live_client, lambda text: session.progress.warn(text))
    if "file" in arguments.values:
        return _script(session, arguments.values["file"])
    return _prompt_or_script(session, back_end)


def _prompt_or_script(session: Session, back_end: BackEnd, *, commits: bool = False) -> int:
    if not (sys.stdin.isatty() and sys.stdout.isatty()):
        return _script(session, "-", commits=commits)
    from hashell.client.daemon import trouble_with
    from hashell.terminal.prompt.prompt import run_prompt

    if back_end.kind == HASHELLD:
        complain(trouble_with(back_end.path))
    return run_prompt(session, lambda: session.live_client.another(), _run_line)


def _run_line(session: Session, line: str) -> Ran:
    """Run a line of the prompt. An internal error ends the command, not the shell with its draft."""
    from hashell.run import run_line

    try:
        return run_line(session, line)
    except HashellError:
        raise
    except Exception as bug:
        raise Refused(report_of(bug)) from bug


def _session(arguments: Arguments, back_end: BackEnd) -> Session:
    from hashell.session.options import Options
    from hashell.session.session import Session

    is_terminal = sys.stdout.isatty()
    given = dict.fromkeys(arguments.flags & {"json", "yes", "force", "wait", "dry_run", "shows_secrets"}, True)
    options = Options(**{"shows_secrets": not is_terminal, "wait": os.environ.get("HASHELL_WAIT") == "on", **given})
    options.asks_for_secrets = "shows_secrets" in given
    is_asked = sys.stdin.isatty() and is_terminal
    options.wait_ms = arguments.wait_ms or options.wait_ms
    options.width = min(os.get_terminal_size(sys.stdout.fileno()).columns or 80, 80) if is_terminal else 80
    client = connect(back_end, None if arguments.values.keys() & {"complete", "names"} else _warn)
    session = Session(client, options, ask_user=_ask_user if is_asked else None, shows_waits=True)
    session.file = back_end.path if back_end.kind == FILE else ""
    if is_asked or _concerns_shadows(arguments):
        _add_stores(session, arguments, back_end.identity)
    return session


def _warn(notes: tuple[str, ...]) -> None:
    from hashell.views.render import warn

    warn(notes)


def _concerns_shadows(arguments: Arguments) -> bool:
    if "complete" in arguments.values:
        return "shadow" in arguments.values or any(
            word in arguments.values["complete"] for word in ("cib ", "-c ", "--shadow")
        )
    return "shadow" in arguments.values or not arguments.words or arguments.words[0] == "cib"


def _add_stores(session: Session, arguments: Arguments, cluster: str) -> None:
    """Set up shadows and, in an interactive shell, saved drafts."""
    from hashell.client.draft_files import draft_store_of
    from hashell.client.shadow import shadows_of

    session.shadows = shadows_of(os.environ, cluster)
    if session.is_interactive:
        session.draft_store = draft_store_of(os.environ, cluster)
    if "shadow" in arguments.values:
        session.use_shadow(arguments.values["shadow"])


def _ask_user(question: str) -> bool:
    from hashell.files import typed_line

    complain(f"{question} [y/N] ")
    return typed_line().strip().lower() in ("y", "yes")


def _one_shot(session: Session, words: list[str], back_end: BackEnd) -> int:
    from hashell.grammar.bind import level_named
    from hashell.grammar.words import join
    from hashell.run import run_line

    level = level_named(words)
    if level is not None:
        if session.options.dry_run:
            raise Usage(f"--dry-run needs a command, and {level} is a level")
        session.enter(level)
        return _prompt_or_script(session, back_end, commits=level == "configure")
    ran = run_line(session, join(words))
    _show(ran)
    return ran.exit_code


def _script(session: Session, path: str, *, commits: bool = False) -> int:
    """Run a script. It stops at the first command that fails.

    Uncommitted changes at its end are an error; with `commits` (`hashell configure <FILE`) they are committed.
    """
    from hashell.files import name_of, read_file
    from hashell.grammar.pasted import script
    from hashell.run import run_line
    from hashelld.model.text import COMMANDS

    name = name_of(path)
    session.options.is_script = True
    for number, statement in script(name, read_file(path, COMMANDS)):
        session.drafts.script_line = name, number
        try:
            _script_line(session, statement)
        except HashellError as error:
            error.place(lambda _object: session.drafts.script_line)
            kind = Refused if isinstance(error, Refused | Usage) else type(error)
            raise kind(f"{name}:{number}: {error}", problems=error.problems) from error
        if session.is_finished:
            return 0
    if session.is_dirty and commits and session.level == "configure":
        _show(run_line(session, "commit"))
    elif session.is_dirty:
        text = f"{name}: the script ends with uncommitted changes, and they were not applied. Add: commit"
        raise Refused(text, code="uncommitted", file=name)
    return 0


def _script_line(session: Session, line: str) -> None:
    """Run the commands of a line of a script. It starts no programs: scripts are also taken from other people."""
    from hashell.grammar.lines import first_step
    from hashell.outcomes import Message
    from hashell.run import run_line

    while line and not session.is_finished:
        if line.lstrip().startswith("!"):
            raise Usage("! runs a program only at the prompt. To mix commands and programs, call hashell from sh.")
        step = first_step(line, session.level, takes_programs=False)
        ran = run_line(session, step.command)
        if step.file:
            from hashell.terminal.pager import show_in_file

            show_in_file(ran.outcome, step.file, as_json=ran.as_json, appends=step.appends)
        else:
            _show(ran)
        if isinstance(ran.outcome, Message) and ran.exit_code:
            raise Refused("the script stops here")
        line = step.rest


def _show(ran: Ran) -> None:
    if ran.outcome is None:
        return
    from hashell.views.render import show

    show(ran.outcome, sys.stdout, as_json=ran.as_json, is_tty=sys.stdout.isatty())


def _complete(session: Session, line: str) -> int:
    """Print the completions for a line, one on each line, with a tab before its description."""
    from hashell.grammar.complete import complete

    say("".join(f"{one.text}\t{one.description}\n" for one in complete(line, len(line), session)))
    return 0


def _tab(shell: str, line: str, details: list[str]) -> int:
    """Print what fits at the end of a command line of another shell."""
    collect_less_often()
    import signal
    from contextlib import ExitStack

    from hashell.grammar.shells import answer, program_choice

    environment = dict(os.environ)
    wanted: list[Hosts] = []

    def scope_of(options: list[str]) -> Scope:
        arguments = parse([*options, "--complete", line])
        if (hosts := _hosts(arguments, environment)) is not None:
            from hashell.api.host.tab import Elsewhere

            return cast("Scope", Elsewhere(lambda: wanted.append(hosts)))
        back_end = _back_end(arguments)
        keep_files_in_demo(os.environ, back_end)
        session = _session(arguments, back_end)
        stack.callback(session.client.close)
        return session

    def give_up(_signal: int, _frame: object) -> None:
        raise TimedOut("Tab waits no longer.")

    prefer(os.environ)
    with ExitStack() as stack:
        stack.callback(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, give_up))
        signal.setitimer(signal.ITIMER_REAL, TAB_LIMIT_S, 1.0)
        try:
            choice = program_choice(line, scope_of)
        finally:
            signal.setitimer(signal.ITIMER_REAL, 0)
    told = None
    if wanted:
        from hashell.api.host.tab import answer_from

        told = answer_from(wanted[0], [TAB, shell, line, *details], TAB_LIMIT_S)
    say(told or "".join(f"{one}\n" for one in answer(shell, choice, line, details)))
    return 0


def _quick_names(arguments: Arguments, back_end: BackEnd) -> bool:
    """Print the resources that begin with the line's last word; False if the ordinary completion is needed."""
    from hashell.client.resource_names import names_of_daemon, names_of_file

    if "shadow" in arguments.values or back_end.kind == PACEMAKER:
        return False
    *before, partial = arguments.values["names"].split(" ")
    names = names_of_file(back_end.identity) if back_end.kind == FILE else names_of_daemon(back_end.path)
    fitting = sorted(name for name in names or () if name.startswith(partial) and name not in before)
    say("".join(f"{name}\t\n" for name in fitting))
    return bool(fitting)


def _complain(error: HashellError, *, as_json: bool) -> None:
    """Report an error on standard error: standard output is for results only."""
    if as_json:
        complain_in_json(error)
    elif sys.stderr.isatty():
        from hashell.views.render import tell

        tell(f"{error.label}: {error}")
    else:
        complain(f"{error.label}: {error}\n")
