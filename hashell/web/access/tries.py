"""How long somebody who typed a wrong password has to wait before the next try."""

from __future__ import annotations

from collections import OrderedDict
from ipaddress import ip_address, ip_network
from typing import Final

import msgspec


FIRST_MS: Final = 1_000
LONGEST_MS: Final = 60_000
FORGOTTEN_MS: Final = 10 * 60_000
FREE_OF_ADDRESS: Final = 20
"""Wrong tries of one address, for whichever user, before others there have to wait, too."""
REMEMBERED_MAX: Final = 10_000


def network_of(address: str) -> str:
    """What counts as one address: whoever has one of IPv6 has a whole network of 64 bits."""
    try:
        found = ip_address(address)
    except ValueError:
        return address
    return str(found) if found.version == 4 else str(ip_network((found, 64), strict=False))


class _Failures(msgspec.Struct, frozen=True):
    count: int
    newest_ms: int


class Tries:
    """The wrong tries of the last minutes, by user and address, and by address alone.

    They do not count by user alone: then anybody could keep an administrator out by typing wrong passwords.
    """

    def __init__(self) -> None:
        self._failures: OrderedDict[tuple[str, str], _Failures] = OrderedDict()

    def wait_ms(self, now: int, user: str, address: str) -> int:
        """How long it takes until the next try is possible; 0 if it is now."""
        return max(
            0, self._until(now, (user, address), 0) - now, self._until(now, ("", address), FREE_OF_ADDRESS) - now
        )

    def failed(self, now: int, user: str, address: str) -> None:
        """The password was wrong, or there is no such user."""
        for key in ((user, address), ("", address)):
            before = self._recent(now, key)
            self._failures[key] = _Failures(1 if before is None else before.count + 1, now)
            self._failures.move_to_end(key)
        while len(self._failures) > REMEMBERED_MAX:
            self._failures.popitem(last=False)

    def succeeded(self, user: str, address: str) -> None:
        """The password was right."""
        self._failures.pop((user, address), None)

    def is_forgotten(self, now: int) -> bool:
        """Is there nobody left who has to wait?"""
        return all(now - one.newest_ms >= FORGOTTEN_MS for one in self._failures.values())

    def _until(self, now: int, key: tuple[str, str], free: int) -> int:
        found = self._recent(now, key)
        if found is None or found.count <= free:
            return now
        doublings = min(found.count - free - 1, 16)
        return found.newest_ms + min(LONGEST_MS, FIRST_MS << doublings)

    def _recent(self, now: int, key: tuple[str, str]) -> _Failures | None:
        found = self._failures.get(key)
        return found if found is not None and now - found.newest_ms < FORGOTTEN_MS else None
