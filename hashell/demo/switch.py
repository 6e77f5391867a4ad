"""The demo's toy power switch: a fence agent that really ends the processes of a node, and lets it boot again.

The arguments are the demo's folder and the command line of the fence agent that was meant. It is called as the agents
of fence-agents are (options on standard input), or as the plug-ins of cluster-glue are.
"""

from __future__ import annotations

import sys
from typing import Final

from hashell.client.demo_control import order
from hashell.errors import HashellError
from hashell.files import read_bytes


DONE, FAILED, IS_OFF = 0, 1, 2
METADATA: Final = """\
<?xml version="1.0"?>
<resource-agent name="fence_demo" shortdesc="The toy power switch of hashell demo">
<longdesc>Switches the nodes of the demo. Off kills all processes of a node; on starts its daemon again.</longdesc>
<parameters>
<parameter name="plug"><content type="string"/><shortdesc lang="en">The node to switch</shortdesc></parameter>
</parameters>
<actions>
<action name="on" automatic="0"/><action name="off"/><action name="reboot"/><action name="status"/>
<action name="list"/><action name="monitor"/><action name="metadata"/><action name="validate-all"/>
</actions>
</resource-agent>
"""
_OF_PLUGINS: Final = {"reset": "reboot", "gethosts": "list", "-l": "list", "status": "monitor", "-S": "monitor"}


def asked(words: list[str], text: str) -> tuple[str, str]:
    """The action and the node, from an agent's command line and standard input."""
    program, *rest = words
    if program.rpartition("/")[2].startswith("fence_"):
        options = dict(line.partition("=")[::2] for line in text.splitlines())
        action = rest[1] if rest[:1] == ["-o"] and rest[1:] else options.get("action", "reboot")
        return action, options.get("nodename") or options.get("plug", "")
    if program.endswith("/stonith"):
        rest = [word for word in rest[2:] if word not in ("-E", "-T")]
    action, node, *_ = (*rest, "", "")
    return _OF_PLUGINS.get(action, action), node


def switch(demo: str, action: str, node: str) -> int:
    """Carry out an action, and return the exit code of a fence agent."""
    if action == "metadata":
        sys.stdout.write(METADATA)
        return DONE
    states = order(demo, "look")
    if action == "list":
        sys.stdout.write("".join(f"{name}\n" for name in states))
    if action in ("list", "monitor", "validate-all"):
        return DONE
    if node not in states or action not in ("status", "off", "on", "reboot"):
        sys.stderr.write(f"The demo's power switch cannot do '{action}' for '{node}'.\n")
        return FAILED
    if action == "status":
        return IS_OFF if states[node] == "off" else DONE
    if action != "on":
        order(demo, "off", node)
    if action != "off":
        order(demo, "on", node)
    return DONE


def main(demo: str, *words: str) -> int:
    """Answer one call."""
    has_input = words[0].rpartition("/")[2].startswith("fence_") and len(words) == 1
    try:
        return switch(demo, *asked(list(words), read_bytes("-").decode(errors="replace") if has_input else ""))
    except HashellError as error:
        sys.stderr.write(f"{error}\n")
        return FAILED


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
