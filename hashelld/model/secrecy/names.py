"""Which names tell that their values are secrets. This is the only place that says so."""

from __future__ import annotations

import re
from functools import lru_cache
from typing import Final

from hashelld.model.pattern import pattern


STARS: Final = "******"
OTHER_STARS: Final = "****** (another one)"
"""In a difference: a secret that has changed."""
STEMS: Final = (
    *("pass", "secret", "token", "key", "community", "_kg", "-kg", "credential", "cookie", "pwd", "psk"),
    "cli_auth",
)
"""The name of each secret contains one of these. A text without them needs no closer look."""
_SECRET: Final = pattern(
    r"passw|passphrase|passcode|secret|(?:api|private)[_-]?key|(?:token|community|credentials?|cookie)\Z"
    r"|[_-](?:key|kg)\Z|(?:access|account|app|auth|license)key\Z|(?:\A|[_.-]|db|auth|user|admin)(?:pass|pwd|psk)\Z"
    r"|\A(?:sshpass|rediscli_auth)\Z",
    re.IGNORECASE,
)
_HARMLESS: Final = pattern(
    r"[_-](?:script|file|method|use_empty|status)\Z|(?:ssl|tls)[_-]key\Z|(?:public|transition|operation|\Aop)[_-]key\Z"
    r"|\A-*(?:no[_-]passw|show-secrets|master-(?!pass|secret\Z|key\Z|token\Z)|fail-count-|last-failure-)",
    re.IGNORECASE,
)
"""`passwd_script` says where a secret comes from. `master-vault_secrets` is a score, named after its resource."""
_CACHED_MAX: Final = 1_024


@lru_cache(_CACHED_MAX)
def is_secret(name: str) -> bool:
    """Is the value of a parameter or attribute with this name a secret?"""
    return has_stem(name) and _SECRET.search(name) is not None and _HARMLESS.search(name) is None


def has_stem(text: str) -> bool:
    """May the text contain the name of a secret?"""
    lower = text.lower()
    return any(stem in lower for stem in STEMS)
