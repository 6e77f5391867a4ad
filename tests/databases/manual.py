"""Types the commands of hashell-databases(7) on servers. Only the addresses and the password are replaced."""

from __future__ import annotations

import re
from collections.abc import Mapping

from tests.labs.hosts.netns import FLOATING, NET
from tests.labs.loopback import ROOT
from tests.labs.stacks.stack import Stack


PASSWORD = "s3cret-of-the-lab"
LIMIT_S = 900.0
APT_GET = """\
#!/bin/sh -e
verb=$1 && shift
for package; do
    case $verb/$package in
        install/-* | install/\\?*) ;;
        install/*) dpkg-query --status "$package" >/dev/null ;;
        download/resource-agents-paf)
            mkdir -p package/DEBIAN
            cp --parents /usr/lib/ocf/resource.d/heartbeat/pgsqlms package
            printf 'Package: paf\\nVersion: 1\\nArchitecture: all\\n' >package/DEBIAN/control
            dpkg-deb -Znone --build package "${package}_1_all.deb" 2>/dev/null ;;
        *) exit 100 ;;
    esac
done
"""
"""The hosts reach no mirror. They see the packages of this machine, and this program checks that it has them."""


def commands_under(*headings: str) -> str:
    """The blocks for a Unix shell between each of these headings and the next one."""
    page = (ROOT / "man/hashell-databases.7.md").read_text(encoding="utf-8")
    sections = dict(part.split("\n", 1) for part in re.split(r"\n##+ ", page))
    return "".join(block for one in headings for block in re.findall(r"(?s)```sh\n(.*?)```", sections[one]))


def type_in(stack: Stack, *headings: str, instead: Mapping[str, str] | None = None) -> str:
    """Run them in one shell on the first node, and return what they print. Each must succeed."""
    for node in stack.names:
        stack[node].write("/usr/local/bin/apt-get", APT_GET, 0o755)
    text = commands_under(*headings)
    for printed, typed in {**(instead or {}), "10.0.0.9": FLOATING, "10.0.0.": f"{NET}."}.items():
        text = text.replace(printed, typed)
    script = f"PATH=/usr/local/bin:$PATH\n{text.replace('PASSWORD', PASSWORD)}"
    return stack.run(stack.names[0], "bash", "-eo", "pipefail", "-c", f"exec 2>&1\n{script}", limit_s=LIMIT_S).ok().out
