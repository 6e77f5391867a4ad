"""All stories."""

from __future__ import annotations

from collections.abc import Collection

from tests.machines.stories import drbd, guard, guide, packages, pair, postgresql, sbd, watchdog
from tests.machines.stories.setting import Setting, Story, name_of


SETTINGS = (
    *(guide.SETTING, pair.SETTING, watchdog.SETTING, sbd.SETTING, drbd.SETTING, postgresql.SETTING),
    *(guard.SETTING, packages.UPDATE, packages.ROLLING),
)


def names() -> set[str]:
    """What the command line takes."""
    return {name for each in SETTINGS for story in each.stories for name in (each.name, name_of(each, story))}


def chosen(setting: Setting, wanted: Collection[str]) -> list[Story]:
    """The stories of this setting that the command line names; all if it names none."""
    if not wanted or setting.name in wanted:
        return list(setting.stories)
    return [story for story in setting.stories if name_of(setting, story) in wanted]
