"""Parses TOML, and says where a text is wrong."""

from __future__ import annotations

import re
import tomllib
from typing import Any

from hashelld.config.limits import TOML_DOTS_MAX, TOML_HEADER_DOTS_MAX
from hashelld.model.text import TextRefused


def read_toml(text: str) -> dict[str, Any]:
    """The tables of a text; raises `TextRefused`."""
    if text.count(".") > TOML_DOTS_MAX:
        raise TextRefused(f"it has more than {TOML_DOTS_MAX} dots")
    if any(line.count(".") > TOML_HEADER_DOTS_MAX for line in text.split("\n") if line.lstrip().startswith("[")):
        raise TextRefused(f"the name of a table has more than {TOML_HEADER_DOTS_MAX} dots")
    try:
        tables = tomllib.loads(text)
        repr(tables)  # Messages quote values, so what Python cannot print has to fail here.
    except tomllib.TOMLDecodeError as failure:
        found = re.fullmatch(r"(.*) \(at line (\d+), column (\d+)\)", str(failure), re.DOTALL)
        if found is None:
            raise TextRefused(f"not TOML: {failure}", text.count("\n") + 1, 1) from None
        raise TextRefused(f"not TOML: {found[1]}", int(found[2]), int(found[3])) from None
    except RecursionError:
        raise TextRefused("its lists or tables are nested too deeply") from None
    except ValueError:
        raise TextRefused("a number has too many digits") from None
    return tables
