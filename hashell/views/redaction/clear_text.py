"""The commands that print secrets in clear text, because programs read them. All others mask them.

hashell(1) has them as a table.
"""

from __future__ import annotations

from typing import Final


ALWAYS: Final = frozenset(
    {
        *(
            "configure save",
            "cib export",
            "cluster export",
            "cluster backup",
            "pcs cluster cib",
            "cibadmin",
            "crm_diff",
        ),
        *("crm_resource --get-parameter", "crm_attribute", "crm_master", "attrd_updater"),
    }
)
"""They are there to hand values to a program or a file, also on a terminal."""
IN_PIPE: Final = frozenset(
    {
        *("configure show", "configure diff", "cib diff", "resource param", "resource meta"),
        *("node attribute", "node status-attr", "configure get-property", "pcs config"),
        *("crm_resource --query-xml", "crm_resource --query-xml-raw", "crm_shadow --display", "crm_shadow --diff"),
    }
)
"""People read them, and scripts do, too. A terminal gets stars, a pipe or a file the values.

`pcs config` stands for all commands of pcs that print a part of the configuration.
"""


def is_clear(command: str, *, is_piped: bool) -> bool:
    """Does a command print secrets? `command` is its full name."""
    return command in ALWAYS or (is_piped and command in IN_PIPE)
