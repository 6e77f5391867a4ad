"""Draw what resources need, and what needs them, as trees."""

from __future__ import annotations

from collections.abc import Iterable

from rich.text import Text
from rich.tree import Tree

from hashell.outcomes import Branch, Dependencies
from hashell.views.layout import paragraph
from hashell.views.rich_text import drawn, style_of, styled
from hashell.views.theme import Style, Theme


def render_dependencies(found: Dependencies, theme: Theme) -> list[str]:
    """For one resource both directions; for all, each resource with what needs it."""
    if not found.trees:
        return ["No resources are configured."]
    lines = []
    for root in found.trees:
        tree = Tree(_label(root, theme), guide_style=style_of(theme, Style.DIM))
        if not found.resource:
            _grow(tree, root.needed_by, theme)
        else:
            for title, nothing, branches in (
                ("needs", "needs no other resource", root.needs),
                ("is needed by", "no other resource needs it", root.needed_by),
            ):
                heading = styled(theme, title, Style.HEADING) if branches else styled(theme, nothing, Style.DIM)
                _grow(tree.add(heading), branches, theme)
        lines += drawn(theme, tree)
    if not found.resource and any(root.needed_by for root in found.trees):
        lines += [
            theme.paint(line, Style.DIM) for line in paragraph(theme, "Each resource is followed by its dependents.")
        ]
    return lines


def _grow(tree: Tree, branches: Iterable[Branch], theme: Theme) -> None:
    for branch in branches:
        _grow(tree.add(_label(branch, theme)), (*branch.needs, *branch.needed_by), theme)


def _label(branch: Branch, theme: Theme) -> Text:
    """The name and the state, and below them how the two resources are related."""
    style = Style.GOOD if branch.nodes else Style.WARN if branch.state else Style.PLAIN
    parts = [
        styled(theme, branch.name, Style.NAME),
        styled(theme, branch.container, Style.DIM),
        styled(theme, "(see above)", Style.DIM) if branch.is_repeated else styled(theme, branch.state, style),
        styled(theme, f"more: resource tree {branch.name}" if branch.has_more else "", Style.WARN),
    ]
    lines = (Text("  ").join(part for part in parts if part), styled(theme, branch.relation, Style.DIM))
    return Text("\n").join(line for line in lines if line)
