"""The limits of planning."""

from __future__ import annotations

from pathlib import Path

from hashell.language.lower import read_cib
from hashelld.cib.view import ClusterView
from hashelld.model.unplannable import Unplannable
from hashelld.policy.state.expand import expand
from tests.limits.trial import trial


@trial("hashelld.policy.state.build_items.ITEMS_MAX", place="instances of last")
def items(amount: int, _folder: Path) -> str:
    full, rest = divmod(amount, 9_000)
    sizes = {**{f"c{number}": 9_000 for number in range(full)}, "last": rest}
    text = "".join(
        f"primitive {name}-p ocf:test:Dummy\nclone {name} {name}-p meta globally-unique=true clone-max={size - 1}\n"
        for name, size in sizes.items()
    )
    try:
        expand(ClusterView(cib=read_cib(text)[0], nodes=()))
    except Unplannable as failure:
        return str(failure)
    return ""
