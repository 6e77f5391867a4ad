"""The command that prints the completion script for bash, zsh or fish."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated, Final

from hashell.grammar.kinds import choice
from hashell.grammar.registry import command
from hashell.outcomes import Listing, Outcome
from hashell.session.session import Session
from hashelld.config.reading import text_in


_SCRIPTS: Final = {"bash": ("hashell.bash",), "zsh": ("_hashell",), "fish": ("hashell.fish", "hashelld.fish")}

Shell = Annotated[str, choice("bash:for ~/.bashrc", "zsh:for ~/.zshrc", "fish:for ~/.config/fish/config.fish")]


@command("", "completion", examples=("completion bash",))
def completion(session: Session, shell: Shell) -> Outcome:
    """Print the Tab completion for bash, zsh or fish.

    Type the line for your shell. To keep the completion, add the line to the shell's start-up file.

    bash: `source <(hashell completion bash)`

    zsh: `source <(hashell completion zsh)`

    fish: `hashell completion fish | source`
    """
    folder = Path(__file__).with_name("completions")
    text = "\n".join(text_in(folder / name) for name in _SCRIPTS[shell])
    return Listing(text=text, language="text")
