"""The command `apply`, and the options that it shares with `configure apply`."""

from __future__ import annotations

from typing import Annotated

from hashell.configuration.selection import selection_offers
from hashell.grammar.kinds import DryRun, Kind, Use, flag, path, word
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Outcome
from hashell.session.session import Session


def _newest(scope: Scope, _before: tuple[str, ...]) -> list[Candidate]:
    return [Candidate(str(entry.version), "the newest version") for entry in scope.recent_entries()[-1:]]


Source = Annotated[str, path("a file, a directory of *.crm files, or - for standard input", Use.READ)]
Prune = Annotated[
    tuple[str, ...],
    Kind(
        name="selection",
        help="delete objects not in the files; limit it with ids, patterns (web*), type:TYPE, tag:TAG, related:ID",
        offer=selection_offers,
        is_flag=True,
        may_take="SELECTION",
        takes_words=True,
    ),
]
ExitCode = Annotated[bool, flag("exit with code 5 if something was changed, or would be")]
ShowSecrets = Annotated[bool, flag("do not mask passwords in the difference")]
IfVersion = Annotated[
    str, word("change nothing if the same objects were changed after this version", "version", _newest)
]


@command(
    "apply",
    examples=(
        "apply cluster.crm --wait",
        "apply /etc/hashell/conf.d --prune",
        "apply shop.crm --prune tag:shop",
        "apply cluster.crm --dry-run --exit-code",
        "apply cluster.crm --if-version 3.node1:17",
    ),
    changes=True,
)
def apply(
    session: Session,
    path: Source,
    *more: Source,
    prune: Prune | None = None,
    exit_code: ExitCode = False,
    if_version: IfVersion | None = None,
    show_secrets: ShowSecrets = False,
    dry_run: DryRun = False,
) -> Outcome:
    """Apply configuration files in one commit.

    Manual stops, bans, standby and maintenance are kept, unless the files set them. If nothing differs, nothing is
    committed. The output shows the differences, their effects, and whether they cause an outage.

    Objects that the files do not define are kept unless you give --prune, which must come after all file names. See
    hashell-automation(7).
    """
    from hashell.commands.apply.run import apply_files
    from hashell.commands.apply.wanted import ApplyRequest

    return apply_files(session, (path, *more), ApplyRequest(keeps=True, prune=prune, if_version=if_version))
