"""The program `hashell`: decide what a command line asks for. `hashell/api/cli/` has a file for each job."""

from __future__ import annotations

import os
import sys
from functools import partial

import hashelld.linux_only  # noqa: F401 - ends the program on other systems
from hashell.api.cli.errors import reporting_errors
from hashell.api.cli.hosts import answer_other_host, hosts_of, run_on_host
from hashell.api.cli.options import TAB, parse
from hashell.api.cli.sessions import back_end_of, follow_variables, open_session
from hashell.session.source import source_of
from hashell.settings import AS_CRM, CHECK_NODE, HOST, SERVE, prefer
from hashell.status.monitoring.priority import lower_priority
from hashell.views.redaction.streams import say
from hashell.views.render import show
from hashelld import __version__


def main(argv: list[str] | None = None) -> int:
    """Run the program, and return its exit code. With `argv`, it runs inside another program."""
    if argv is None:
        return reporting_errors(partial(_run, owns_process=True), sys.argv[1:])
    return reporting_errors(_run, argv)


def _run(argv: list[str], *, owns_process: bool = False) -> int:
    if argv[:1] == [TAB] and len(argv) > 2:
        from hashell.api.cli.completion import answer_tab

        return answer_tab(argv[1], argv[2], argv[3:])
    if argv in ([SERVE], [CHECK_NODE]):
        return answer_other_host(argv[0], main)
    is_crm = argv[:1] == [AS_CRM]
    arguments = parse(argv[1:] if is_crm else argv)
    if owns_process and arguments.words[:1] == ["check"]:
        lower_priority()
    hosts = hosts_of(arguments)
    prefer(os.environ)
    if "version" in arguments.flags:
        say(f"hashell {__version__}\n")
        return 0
    if "help" in arguments.flags and not arguments.words:
        from hashell.grammar.helptext import usage_help

        show(usage_help(), sys.stdout, is_tty=sys.stdout.isatty())
        return 0
    if hosts is not None and (code := run_on_host(hosts, argv, arguments)) is not None:
        return code
    os.environ.pop(HOST, None)  # What this shell starts, such as the shells of a demo, stays here, too.
    is_warned = follow_variables(arguments)
    back_end = back_end_of(arguments)
    session = open_session(arguments, back_end)
    session.options.is_crm = is_crm
    session.options.notes_source = not is_warned
    session.options.given_source = source_of(session)
    try:
        if "complete" in arguments.values:
            from hashell.api.cli.completion import print_completions

            return print_completions(session, arguments.values["complete"], wants_names=arguments.wants_names)
        from hashell.api.cli.lines import run_lines

        return run_lines(arguments, session, back_end)
    finally:
        session.client.close()
