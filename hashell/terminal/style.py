"""The colours of the prompt. Colour is never the only sign: a word, a mark or an underline says the same."""

from __future__ import annotations

from types import MappingProxyType
from typing import Final

from prompt_toolkit.styles import Style


_COMMON: Final = {
    "bottom-toolbar": "noreverse",
    "bottom-toolbar.text": "",
    "dim": "ansibrightblack",
    "comment": "ansibrightblack",
    "selected": "reverse",
    "question": "bold",
}
_DEFAULT: Final = {
    "prompt": "ansigreen bold",
    "prompt-trouble": "ansiyellow bold",
    "prompt-bad": "ansired bold",
    "dirty": "ansiyellow bold",
    "level": "ansimagenta",
    "command": "ansimagenta bold",
    "keyword": "ansimagenta",
    "option": "ansimagenta",
    "name": "",
    "value": "ansigreen",
    "score": "ansimagenta",
    "agent": "bold",
    "error": "ansired underline",
    "doubt": "ansiyellow underline",
    "good": "ansigreen",
    "warning": "ansiyellow",
    "bad": "ansired bold",
}
"""These can be read on a light and on a dark background. Yellow only marks warnings, whose words say the same."""
_COLOURBLIND: Final = {
    **_DEFAULT,
    "prompt": "#5fafd7 bold",
    "prompt-trouble": "#ffaf00 bold",
    "prompt-bad": "#ff5f00 bold",
    "dirty": "#ffaf00 bold",
    "level": "#87d7ff",
    "command": "#87d7ff bold",
    "keyword": "bold",
    "option": "#d7af87",
    "name": "#87d7ff",
    "value": "#d7af87",
    "score": "#ffaf00",
    "agent": "#5fafd7",
    "error": "#ff5f00 underline",
    "doubt": "#ffaf00 underline",
    "good": "#5fafd7",
    "warning": "#ffaf00",
    "bad": "#ff5f00 bold",
}


def _style(colours: dict[str, str]) -> Style:
    """The Tab menu keeps the terminal's background. Its choice is reversed, which also shows without colours."""
    menu = {
        "completion-menu": "noinherit",
        "completion-menu.completion": colours["level"],
        "completion-menu.completion.current": f"noinherit {colours['command']} reverse",
        "completion-menu.meta.completion": "noinherit",
        "completion-menu.meta.completion.current": "noinherit bold",
        "scrollbar.background": "noinherit",
        "scrollbar.button": "bg:ansibrightblack",
    }
    return Style.from_dict({**_COMMON, **colours, **menu})


STYLES: Final = MappingProxyType({"default": _style(_DEFAULT), "colourblind": _style(_COLOURBLIND)})
"""The keys are the names in `settings.THEMES`."""
