"""Evaluates an account's roles: the rights in them, and the resulting access to an element."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from enum import IntEnum
from typing import Final

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.rights.xpath import Has, Is, Path, Selectable, Step, XPathRefused, parse_xpath, selects
from hashelld.model.administration import AclRole, AclTarget, Permission


READ, WRITE, DENY = "read", "write", "deny"


class Account(msgspec.Struct, frozen=True):
    """A user of the operating system, and the user's groups."""

    user: str
    groups: tuple[str, ...] = ()
    only_reads: bool = False
    """The user may read everything that no role denies, and write nothing."""


class Access(IntEnum):
    """The access to an element. Each level includes the one before."""

    NONE = 0
    READ = 1
    WRITE = 2


class Rule(msgspec.Struct, frozen=True):
    """A right to everything that the paths select."""

    right: str
    paths: tuple[Path, ...]


class Rights(msgspec.Struct, frozen=True):
    """All rights of an account."""

    rules: tuple[Rule, ...] = ()
    is_unlimited: bool = False

    @property
    def is_none(self) -> bool:
        """Is the account not allowed to read anything?"""
        return not self.is_unlimited and all(rule.right == DENY for rule in self.rules)

    @property
    def writes(self) -> bool:
        """May the account change anything?"""
        return self.is_unlimited or any(rule.right == WRITE for rule in self.rules)

    @property
    def writes_all(self) -> bool:
        """May the account change everything, without exception?"""
        if self.is_unlimited:
            return True
        return all(rule.right == WRITE for rule in self.rules) and own_right(self, (_ROOT,)) is not None

    @property
    def reads_all(self) -> bool:
        """May the account read everything, without exception?"""
        if self.is_unlimited:
            return True
        return not self.has_denials and own_right(self, (_ROOT,)) is not None

    @property
    def has_denials(self) -> bool:
        """Is there a `deny`? If not, everything inside a readable element is readable too."""
        return any(rule.right == DENY for rule in self.rules)


class _Root(msgspec.Struct, frozen=True):
    tag: str = "cib"
    attributes: Mapping[str, str] = {}


_ROOT: Final = _Root()
NO_RIGHTS: Final = Rights()
UNLIMITED: Final = Rights(is_unlimited=True)
READ_ALL: Final = Rights((Rule(READ, parse_xpath("/cib")),))


def rights_of(cib: Cib, account: Account) -> Rights:
    """The rights that the configuration gives to an account. Without a role, an account has no rights.

    A right with an unsupported selector is ignored. If it is a `deny`, the account loses all rights.
    """
    roles = {found.id: found for found in cib.objects if isinstance(found, AclRole)}
    rules: list[Rule] = []
    for permission in _permissions(cib, roles, account):
        paths = paths_of(permission)
        if paths is None and permission.right == DENY:
            return NO_RIGHTS
        if paths is not None and permission.right in (READ, WRITE, DENY):
            rules.append(Rule(permission.right, paths))
    if account.only_reads:
        return Rights((*READ_ALL.rules, *(rule for rule in rules if rule.right == DENY)))
    return Rights(tuple(rules))


def _permissions(cib: Cib, roles: dict[str, AclRole], account: Account) -> Iterator[Permission]:
    for found in cib.objects:
        if not isinstance(found, AclTarget):
            continue
        name = found.name or found.id
        if name in account.groups if found.is_group else name == account.user:
            for role in found.roles:
                if role in roles:
                    yield from roles[role].permissions


def paths_of(permission: Permission) -> tuple[Path, ...] | None:
    """The paths to which a right applies; None if its selector is not supported."""
    if permission.xpath is not None:
        try:
            return parse_xpath(permission.xpath)
        except XPathRefused:
            return None
    if permission.reference is not None:
        return (Path((Step("*", is_deep=True, tests=(Is("id", permission.reference),)),)),)
    if permission.object_type is not None:
        tests = () if permission.attribute is None else (Has(permission.attribute),)
        return (Path((Step(permission.object_type, is_deep=True, tests=tests),)),)
    return None


def own_right(rights: Rights, chain: Sequence[Selectable]) -> str | None:
    """The right that selects the last element of this chain, which begins with the root; None if there is none."""
    found = {rule.right for rule in rights.rules if selects(rule.paths, chain)}
    return next((right for right in (DENY, WRITE, READ) if right in found), None)


def narrowed(outer: Access, right: str | None) -> Access:
    """The access to an element, from its own right or else from the access to the element that contains it."""
    return outer if right is None else {DENY: Access.NONE, WRITE: Access.WRITE, READ: Access.READ}[right]


def access_of(rights: Rights, chain: Sequence[Selectable]) -> Access:
    """The access to the last element of this chain, which begins with the root."""
    access = Access.WRITE if rights.is_unlimited else Access.NONE
    for at in range(1, len(chain) + 1):
        access = narrowed(access, own_right(rights, chain[:at]))
    return access
