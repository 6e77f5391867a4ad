"""Small files of keepalived, their import, and where the policy engine then puts the address."""

from __future__ import annotations

import tempfile
from pathlib import Path

from hashell.language.lower import read_cib
from hashell.migration.imported import Imported
from hashell.migration.sources import Order
from hashelld.cib.diagnostic import errors
from hashelld.cib.verify.configuration import verify
from hashelld.model.resource import Primitive
from hashelld.policy.attributes import Attributes
from hashelld.policy.rules import Facts
from tests.policy.situations import homes, placed
from tests.shell.migration.changes import without_resolver


ADDRESS = "ip-192.0.2.10"


def block(head: str, lines: str) -> str:
    """A block of these lines, which are separated by semicolons and spaces."""
    return "".join(f"{line}\n" for line in (f"{head} {{", *lines.split("; "), "}"))


def script(name: str, lines: str = "") -> str:
    return block(f"vrrp_script {name}", f"script /bin/{name}; {lines}")


def instance(lines: str = "", name: str = "one", addresses: str = "192.0.2.10/24") -> str:
    return block(f"vrrp_instance {name}", f"interface eth0; {lines}; {block('virtual_ipaddress', addresses)}")


def imported(*texts: str, nodes: int = 2) -> Imported:
    """The import of the files of n1, n2 and so on. What it writes must be valid."""
    with tempfile.TemporaryDirectory() as folder:
        paths = {f"n{at}": Path(folder) / f"n{at}.conf" for at in range(1, len(texts) + 1)}
        for path, text in zip(paths.values(), texts, strict=True):
            path.write_text(text)
        files = {node: str(path) for node, path in paths.items()}
        addresses = {f"n{at}": (f"10.0.0.{at}",) for at in range(1, nodes + 1)}
        made = without_resolver("keepalived", Order(path=files.pop("n1"), own="n1", addresses=addresses, files=files))
    cib, found = read_cib(made.configuration)
    assert not errors(found)
    assert not errors(verify(cib))
    return made


def told(made: Imported) -> str:
    return "\n".join(made.notices)


def params(made: Imported, resource: str, node: str = "n1") -> dict[str, str]:
    """The parameters of a resource on a node."""
    cib = read_cib(made.configuration)[0]
    found = cib.find(resource)
    assert isinstance(found, Primitive)
    return Attributes(cib).resolve(found.params, Facts(attributes={"#uname": node}))


def place(made: Imported, *attributes: str, holder: str | None = None) -> str | None:
    """Where the address belongs, if the nodes have these attributes, such as `check-a=1 check-b=0`."""
    nodes = [f"n{at}" for at in range(1, len(attributes) + 1)]
    configuration = made.configuration.replace("\\\n", "").splitlines()
    lines = [f"cluster nodes={','.join(nodes)}", *(f"  {line}" for line in configuration)]
    lines += [f"attribute {node} {own}" for node, own in zip(nodes, attributes, strict=True)]
    addresses = [line.split()[1] for line in configuration if line.startswith("primitive ip-")]
    lines += [f"active {address} on {holder}" for address in addresses if holder]
    return homes(placed("\n".join(lines))).get(ADDRESS)
