"""Prints the commands of the installed crmsh as JSON, with the words that its help and its parsers name.

It runs in the system's Python, which has crmsh, and runs none of the commands.
"""

import inspect
import json
import re

from crmsh import help as manual
from crmsh import main, ui_node, ui_root


EVERYWHERE = ("help", "cd", "ls", "quit", "up")


def options_of(function):
    """The options and stages of a command that has a parser of its own. It is read, because to ask would run it."""
    source = inspect.getsource(function)
    if "parse_option_for_nodes" in source:
        source += inspect.getsource(ui_node.parse_option_for_nodes)
    calls = re.findall(r"add_argument\((.*)", source)
    options = [option for call in calls for option in re.findall(r"""["'](--?[\w-]+)["']""", call)]
    stages = re.findall(r"^    ([a-z]\w+)  +[A-Z]", source, re.MULTILINE)
    return [*options, *stages, *(["reboot", "forever"] if "fetch_lifetime_opt" in source else [])]


def usage_of(level, name):
    """The usage in the manual, without its placeholders."""
    entry = manual._COMMANDS.get(level or "root", {}).get(name)
    found = re.search(r"Usage:\s*\n\.+\n(.*?)\n\.{4}", entry.long if entry else "", re.DOTALL)
    return re.sub(r"<[^>\s]*>?|^\S+ ::", " ", found[1] if found else "", flags=re.MULTILINE)


def commands(level, path):
    """Each command below a level, by its full name."""
    for name, child in sorted(level.children().items()):
        if name != child.name or name in EVERYWHERE or name.startswith("_"):
            continue
        if child.type == "level" and len(path) < 2:
            yield from commands(child.level, [*path, name])
        elif child.type != "level":
            words = set(re.findall(r"-{0,2}[A-Za-z][\w-]*", usage_of("".join(path[-1:]), name))) - {
                name,
                *child.aliases,
            }
            words.update(options_of(child.function))
            described = {"aliases": list(child.aliases), "words": sorted(words - {"-h", "--help"})}
            yield " ".join([*path, name]), described


if __name__ == "__main__":
    manual._load_help()
    options = {word: action.nargs != 0 for action in main.option_parser._actions for word in action.option_strings}
    print(json.dumps({"commands": dict(commands(ui_root.Root, [])), "options": options}))
