"""Passwords in the command lines of other programs. An option means a password only for its program: see `ssh -p`.

A command line may stand in any text, also in quotes, JSON or XML. Each program reads a part of the text once at most.
"""

from __future__ import annotations

import enum
from collections.abc import Iterator
from typing import Final, NamedTuple

from hashelld.model.pattern import pattern
from hashelld.model.secrecy.names import is_secret


Span = tuple[int, int]

OPTION_SIGNS: Final = (" -", "\t-", "\n-", "'-", '"-')
"""A text with an option contains one of these."""


class _Value(enum.Enum):
    """Which part of an option's value is the secret."""

    WHOLE = enum.auto()
    ATTACHED = enum.auto()
    """Only in the word of the option itself. Without a value there, the program asks for the password."""
    AFTER_COLON = enum.auto()
    AFTER_PERCENT = enum.auto()
    AFTER_COMMA = enum.auto()
    HEADER = enum.auto()
    NONE = enum.auto()


class _Program(NamedTuple):
    """Programs with the same options. It is no `Struct`, because even `hashell --version` loads this module."""

    names: str
    options: dict[str, _Value]
    flags: str = ""
    """Options without a value, which may stand before another one in its word: `curl -fsu`."""
    is_wrapper: bool = False
    """Its options end where the command that it runs begins."""


_FENCE_AGENT: Final = "fence_"
_TABLE: Final = (
    _Program(
        "mysql mysqladmin mysqlbinlog mysqlcheck mysqldump mysqlimport mysqlpump mysqlsh mysqlshow mysqlslap "
        "mariadb mariadb-admin mariadb-backup mariadb-check mariadb-dump mariadb-show mariabackup xtrabackup",
        {"-p": _Value.ATTACHED},
        "BNfnqrstv",
    ),
    _Program("redis-cli redis-benchmark valkey-cli keydb-cli", {"-a": _Value.WHOLE}),
    _Program(
        "curl",
        {
            **dict.fromkeys(("-u", "-U", "--user", "--proxy-user"), _Value.AFTER_COLON),
            **dict.fromkeys(("-H", "--header", "--proxy-header"), _Value.HEADER),
            "--oauth2-bearer": _Value.WHOLE,
        },
        "46#GILNOSfgijklnqsv",
    ),
    _Program("wget", {"--header": _Value.HEADER}),
    _Program(
        "check_http check_curl",
        {
            **dict.fromkeys(("-a", "-b", "--authorization", "--proxy-authorization"), _Value.AFTER_COLON),
            **dict.fromkeys(("-k", "--header"), _Value.HEADER),
        },
    ),
    _Program("etcdctl", {"--user": _Value.AFTER_COLON}),
    _Program("lftp", {"-u": _Value.AFTER_COMMA}),
    _Program("sshpass", {"-p": _Value.WHOLE, "-P": _Value.NONE}, "v", is_wrapper=True),
    _Program("ipmitool", dict.fromkeys(("-P", "-k", "-y"), _Value.WHOLE)),
    _Program("ldapadd ldapcompare ldapdelete ldapmodify ldapsearch ldapwhoami", {"-w": _Value.WHOLE}, "LZvx"),
    _Program("smbclient smbcacls smbget rpcclient", dict.fromkeys(("-U", "--user"), _Value.AFTER_PERCENT)),
    _Program(
        "snmpbulkget snmpbulkwalk snmpget snmpgetnext snmpinform snmpset snmpstatus snmptrap snmpwalk",
        dict.fromkeys(("-c", "-A", "-X"), _Value.WHOLE),
    ),
    _Program("check_snmp", dict.fromkeys(("-C", "-A", "-X"), _Value.WHOLE)),
    _Program(
        "mongo mongosh mongodump mongorestore mongostat cqlsh rabbitmqadmin ipmipower ipmi-chassis ipmi-sensors "
        f"check_mysql check_mysql_query check_pgsql {_FENCE_AGENT}",
        {"-p": _Value.WHOLE},
    ),
    _Program("sqlcmd tsql mosquitto_pub mosquitto_sub check_ldap check_ldaps", {"-P": _Value.WHOLE}),
    _Program("influx", {"-password": _Value.WHOLE}),
    _Program("openssl", dict.fromkeys(("-pass", "-passin", "-passout"), _Value.AFTER_COLON)),
)
_PROGRAMS: Final = {name: program for program in _TABLE for name in program.names.split()}
_WITH_PORT: Final = ("fence_kdump", "fence_kdump_send", "fence_virt", "fence_xvm")
"""For these fence agents, -p is a port."""
_OF_FIND: Final = ("-path", "-perm", "-print", "-print0", "-printf", "-prune")
"""As in `find /var/lib/mysql -print`."""
_SEPARATORS: Final = {_Value.AFTER_COLON: ":", _Value.AFTER_PERCENT: "%", _Value.AFTER_COMMA: ","}

_NAME: Final = pattern(r"(?<![\w.-])(?<! -[ru] )(?<!--name )(?<!--resource )[a-z][\w-]{3,40}(?=[ \t])")
"""A word that may be a program. Users, containers and resources are often named after one."""
_QUOTE: Final = r"""(?:\\{0,3}["'`]|&quot;)"""
_QUOTED: Final = (
    r"""'[^'\n]*'|"(?:\\.|[^"\\\n])*"|`[^`\n]*`|\\"(?:(?!\\").)*\\"|&quot;(?:(?!&quot;).)*&quot;|\$\([^()\n]*\)"""
)
_CLOSING: Final = rf"""{_QUOTE}(?:(?:{_QUOTE}|[/>,;:.)\]}}]){{0,6}}(?:[\s<]|\Z)|[,}}\]]{{1,6}}["{{])"""
"""Ends the quotes in which the whole command stands."""
_WORD: Final = pattern(
    rf"(?:[ \t>]|<(?!/\w+>)|\\\n)+"
    rf"((?:{_QUOTED})?"
    rf"(?:(?!{_CLOSING}|&&|\)(?:[\s;]|{_QUOTE}|\Z))(?:{_QUOTED}|&\w{{2,4}};|\\.|[^\s;|<>\\]))*)\)?"
)
"""The next word of the same command, with the blanks before it."""
_IN_QUOTES: Final = pattern(_QUOTED)
_OPENING: Final = pattern(r"""\\?["']|&quot;""")
_COMPUTED: Final = pattern(r"`|\$(?:[({]|[A-Za-z_]\w*\Z)")
"""The shell takes the secret from somewhere else."""
_HEADER: Final = pattern(r"([\w-]{1,64}): *(?i:(?:basic|bearer|token|apikey) +)?")


def has_option(text: str) -> bool:
    """May the text contain an option of a program?"""
    return "-" in text and any(sign in text for sign in OPTION_SIGNS)


def passwords_in(text: str) -> list[Span]:
    """Where the options of known programs have secrets, from left to right. Two places may overlap."""
    if not has_option(text):
        return []
    spans: list[Span] = []
    read: dict[str, int] = {}
    for found in _NAME.finditer(text):
        is_agent = found[0].startswith(_FENCE_AGENT) and found[0] not in _WITH_PORT
        program = _PROGRAMS.get(_FENCE_AGENT if is_agent else found[0])
        if program is not None and found.start() >= read.get(program.names, 0):
            secrets, read[program.names] = _of_command(text, found.end(), program)
            spans += [span for span in secrets if _is_literal(text, span)]
    return sorted(spans)


def _of_command(text: str, at: int, program: _Program) -> tuple[list[Span], int]:
    """The secrets among the arguments that begin here, and where the command ends."""
    spans: list[Span] = []
    awaited: _Value | None = None
    while (found := _WORD.match(text, at)) is not None:
        start, end = _unquoted(text, *found.span(1))
        if awaited is not None:
            spans += _secret_of(text, start, end, awaited)
            awaited = None
        elif text.startswith("-", start, end):
            kind, length = _option(text[start:end], program)
            if start + length == end:
                awaited = None if kind is _Value.ATTACHED else kind
            elif kind is not None:
                spans += _secret_of(text, *_unquoted(text, start + length, end), kind)
        elif program.is_wrapper and start < end:
            break
        at = found.end()
    return spans, at


def _option(word: str, program: _Program) -> tuple[_Value | None, int]:
    """What the option at the beginning of a word is given, and how many characters stand before that."""
    name, equals, _ = word.partition("=")
    if word.startswith("--") or (name in program.options and len(name) > len("-p")):
        return program.options.get(name), len(name + equals)
    rest = word[1:].lstrip(program.flags)
    return None if word in _OF_FIND else program.options.get(f"-{rest[:1]}"), len(word) - len(rest[1:])


def _secret_of(text: str, start: int, end: int, kind: _Value) -> Iterator[Span]:
    if kind in (_Value.WHOLE, _Value.ATTACHED):
        yield start, end
    elif kind is _Value.HEADER:
        header = _HEADER.match(text, start, end)
        is_named = header is not None and (header[1].lower().endswith("authorization") or is_secret(header[1]))
        if header is not None and is_named and not text.startswith("TOKEN'", header.end()):  # As our help has it.
            yield header.end(), end
    elif kind in _SEPARATORS and (at := text.find(_SEPARATORS[kind], start, end)) >= 0:
        yield _unquoted(text, at + 1, end)


def _unquoted(text: str, start: int, end: int) -> Span:
    """A word without the quotes around all of it."""
    quote = _OPENING.match(text, start, end)
    if quote is None or _IN_QUOTES.fullmatch(text, start, end) is None:
        return start, end
    return quote.end(), end - len(quote[0])


def _is_literal(text: str, span: Span) -> bool:
    start, end = span
    return start < end and (text[start - 1] == "'" or _COMPUTED.match(text, start, end) is None)
