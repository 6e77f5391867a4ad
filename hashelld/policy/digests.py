"""Digests of the parameters that an operation ran with. A different digest shows that the configuration has changed.

The digests are the same as Pacemaker's, so histories of both can be compared: the MD5 of an empty XML element with the
parameters as its attributes, sorted by name. They have no security purpose.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from hashelld.model.pattern import pattern
from hashelld.policy.rules import compare_versions


SECRETS: Final = " passwd password user "
"""The names that `secure_digest` leaves out when the history does not list any."""
_META: Final = "CRM_meta_"
_TIMEOUT: Final = "CRM_meta_timeout"
_NEVER: Final = frozenset({"id", "crm_feature_set", "op-digest", "pcmk_external_ip"})
_FENCING: Final = pattern(
    r"provides|stonith-timeout|pcmk_(?:action_limit|delay_base|delay_max|host_(?:argument|check|list|map))"
    r"|pcmk_[^_]*_(?:action|timeout|retries)"
)
"""Parameters of fencing devices that are not passed to the fence agent."""
_ESCAPED: Final = str.maketrans(
    {"<": "&lt;", ">": "&gt;", "&": "&amp;", '"': "&quot;"}
    | {chr(code): f"&#x{code:02X};" for code in [*range(32), 127]}
)


def covered(
    params: Mapping[str, str], operation_params: Mapping[str, str], *, interval_ms: int, timeout_ms: int
) -> dict[str, str]:
    """The parameters that the digests of an operation cover.

    `params` are the resource's parameters on that node, with those of its group or clone; they override the operation's
    own. Of the meta attributes, only the timeout of recurring operations is covered.
    """
    found = {name: value for name, value in {**operation_params, **params}.items() if _is_covered(name)}
    if interval_ms:
        found[_TIMEOUT] = str(timeout_ms)
    return found


def all_digest(parameters: Mapping[str, str]) -> str:
    """The digest (hexadecimal) of all `covered` parameters."""
    from hashlib import md5  # It loads OpenSSL, and a status without failures needs no digest.

    attributes = "".join(f' {name}="{parameters[name].translate(_ESCAPED)}"' for name in sorted(parameters))
    return md5(f" <parameters{attributes}/>\n".encode(), usedforsecurity=False).hexdigest()


def restart_digest(parameters: Mapping[str, str], restart_params: str | None) -> str:
    """The digest of the parameters whose change needs a restart.

    `restart_params` has their names between blanks, as in the history; None means all.
    """
    if restart_params is None:
        return all_digest(parameters)
    return all_digest({name: value for name, value in parameters.items() if f" {name} " in restart_params})


def secure_digest(
    all_params: Mapping[str, str],
    params: Mapping[str, str],
    *,
    secure_params: str = SECRETS,
    version: str = "",
    is_fencing: bool = False,
) -> str:
    """The digest without secrets, so that it can be compared when a CIB has no passwords.

    `secure_params` has the names of the secrets between blanks. Histories with a crm_feature_set (`version`) before
    3.16.0 cover only the resource's own `params`, without those that are not passed to fence agents.
    """
    if version and compare_versions(version, "3.16.0") < 0:
        all_params = {n: v for n, v in params.items() if _is_covered(n) and not (is_fencing and _FENCING.fullmatch(n))}
    return all_digest({name: value for name, value in all_params.items() if f" {name} " not in secure_params})


def _is_covered(name: str) -> bool:
    return name not in _NEVER and not name.startswith(_META)
