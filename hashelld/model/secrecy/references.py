"""References to secrets: `password=secret:NAME` stands for the content of a file on each node. Pure.

The configuration, the history and the log contain only the reference. The file is read when the agent is run.
"""

from __future__ import annotations

import stat
from collections.abc import Callable, Iterable, Mapping
from typing import Final

import msgspec

from hashelld.model.pattern import pattern
from hashelld.model.secrecy.known import Known
from hashelld.model.secrecy.texts import REFERENCE, secrets_of_value


SECRETS_DIR: Final = "/etc/hashell/secrets"
SECRET_BYTES_MAX: Final = 4_096
_NAME: Final = pattern(r"[A-Za-z0-9_][A-Za-z0-9_.-]{0,63}\Z")
_NOT_UTF8: Final = "it is not UTF-8 text. If it is UTF-16, convert it: iconv -f UTF-16 -t UTF-8"


class SecretRefused(Exception):
    """The secret cannot be used. The text says which secret and why, and never contains its value."""


class Parameters(msgspec.Struct, frozen=True, kw_only=True):
    """The names of those variables, and of those lines NAME=VALUE in an agent's input, that are its parameters.

    Only these can refer to secrets. Others hold what users with fewer rights write, such as attributes of nodes.
    """

    variables: frozenset[str] = frozenset()
    lines: frozenset[str] = frozenset()


class Told(msgspec.Struct, frozen=True, kw_only=True):
    """An agent's input with the secrets filled in, and the secrets themselves, to mask them in its output."""

    environment: dict[str, str]
    stdin: str
    secrets: tuple[str, ...] = ()

    def without_secrets(self, text: str, nodes: Iterable[str] = (), *, is_data: bool = False) -> str:
        """The agent's output with stars for its secrets, also for those that the configuration has in clear text.

        `is_data`: the cluster reads the text, as it does a device's list of nodes. Ordinary words stay in it.
        """
        if not text:
            return text
        given = {name.removeprefix("OCF_RESKEY_"): value for name, value in self.environment.items()}
        lines = (line.partition("=")[::2] for line in self.stdin.split("\n"))
        secrets = [secret for name, value in (*given.items(), *lines) for secret in secrets_of_value(name, value)]
        known = Known((*self.secrets, *secrets), (*nodes, given.get("OCF_RESOURCE_INSTANCE", "")))
        return known.without_rare(text) if is_data else known.masked_free(text)


def told(environment: Mapping[str, str], stdin: str, parameters: Parameters, read: Callable[[str], str]) -> Told:
    """Replace the references in an agent's parameters with the secrets; `read` returns a secret by its name."""
    found: dict[str, str] = {}

    def value_of(value: str) -> str:
        name = referred(value)
        if name is None:
            return value
        if name not in found:
            found[name] = read(name)
        return found[name]

    def line_of(line: str) -> str:
        name, equals, value = line.partition("=")
        return f"{name}={value_of(value)}" if equals and name in parameters.lines else line

    variables = {
        name: value_of(value) if name in parameters.variables else value for name, value in environment.items()
    }
    lines = "\n".join(map(line_of, stdin.split("\n")))
    return Told(environment=variables, stdin=lines, secrets=tuple(found.values()))


def referred(value: str) -> str | None:
    """The name of the secret to which a value refers; None if the value is not a reference."""
    return value.removeprefix(REFERENCE) if value.startswith(REFERENCE) else None


def path_of(directory: str, name: str) -> str:
    """The path of a secret's file; raises `SecretRefused` if the name is not valid."""
    if _NAME.match(name) is None:
        raise SecretRefused(f"'secret:{name}' is not valid: a name has up to 64 letters, digits, '_', '-' and '.'")
    return f"{directory}/{name}"


def secret_in(path: str, content: bytes, wrong: str) -> str:
    """The secret in a file's content. `wrong` is what `flaw` found. Any problem raises `SecretRefused`."""
    if wrong:
        raise SecretRefused(f"{path}: {wrong}")
    try:
        return value_in(content)
    except SecretRefused as refusal:
        raise SecretRefused(f"{path}: {refusal}") from None


def flaw(mode: int, owner: int, size: int, user: int) -> str:
    """What is wrong with a secret's file that `user` is to read; empty if it is fine."""
    if not stat.S_ISREG(mode):
        return "it is not a regular file"
    if owner not in (0, user):
        return "it must belong to root or to the daemon's user"
    if mode & 0o077:
        return f"other users can access it (mode {mode & 0o777:04o}): run chmod 0600 on it"
    if size > SECRET_BYTES_MAX:
        return f"it has more than {SECRET_BYTES_MAX} bytes"
    return ""


def value_in(content: bytes) -> str:
    """The secret in a file's content, without the newline; raises `SecretRefused` unless it is exactly one line."""
    try:
        text = content.decode("utf-8-sig").removesuffix("\n").removesuffix("\r")
    except UnicodeDecodeError:
        raise SecretRefused(_NOT_UTF8) from None
    if "\0" in text:
        raise SecretRefused(_NOT_UTF8)
    if not text or any(one in text for one in "\n\r"):
        raise SecretRefused("it must contain exactly one line, which must not be empty")
    return text
