"""Nothing reads a file, a stream or a program's output without a limit, and TOML has one parser."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator

import pytest

from tests.tidy.sources import is_within, modules, nodes_of


pytestmark = pytest.mark.gate

OF_THE_BUILD = ("hashell.generate", "hashell.packaging")
"""They run on the project's own files."""
FILES = "use hashelld/config/reading.py; for a file that the user names, hashell/files.py"
PROGRAMS = "use hashell/client/output.py"
ALWAYS = {
    **dict.fromkeys(("read_text", "read_bytes", "readlines", "readall"), FILES),
    **dict.fromkeys(("communicate", "check_output", "getoutput", "getstatusoutput", "popen"), PROGRAMS),
    "decompress": "give a decompressor its max_length",
}
WITHOUT_A_SIZE = ("read", "readline")
READERS = ("reader", "_reader", "listener", "output", "_Reader")
"""Objects of ours whose method `read` takes no size."""
STREAMS = ("stdin", "stdout", "stderr", "buffer")


def name_of(node: ast.AST) -> str:
    """The last name in `a.b`, `a` or `a()`."""
    return name_of(node.func) if isinstance(node, ast.Call) else getattr(node, "attr", getattr(node, "id", ""))


def unbounded(nodes: Iterable[ast.AST]) -> Iterator[tuple[int, str]]:
    for node in nodes:
        if isinstance(node, ast.For | ast.comprehension) and name_of(node.iter) in (*STREAMS, "open"):
            yield node.iter.lineno, f"a line can have any length: {FILES}"
        elif isinstance(node, ast.Call) and (advice := advice_for(node)):
            yield node.lineno, advice


def advice_for(call: ast.Call) -> str:
    keywords = {one.arg: name_of(one.value) for one in call.keywords}
    if "capture_output" in keywords or (name_of(call) == "run" and "PIPE" in keywords.values()):
        return PROGRAMS
    if not isinstance(call.func, ast.Attribute):
        return ""
    owner, method = name_of(call.func.value), call.func.attr
    if method in WITHOUT_A_SIZE and not call.args and owner not in READERS:
        return FILES
    if owner in ("json", "tomllib", "tomlkit") and method == "load":
        return FILES
    return "" if "max_length" in keywords else ALWAYS.get(method, "")


def test_nothing_is_read_without_a_limit():
    found = [
        module.at(line, advice)
        for module in modules()
        if not any(is_within(module.name, package) for package in OF_THE_BUILD)
        for line, advice in unbounded(nodes_of(module.name))
    ]
    assert not found, "\n".join(found)


@pytest.mark.parametrize(
    "source",
    [
        "sys.stdin.read()",
        "file.readline()",
        "Path(name).read_text()",
        "run(words, capture_output=True)",
        "subprocess.run(words, stdout=subprocess.PIPE)",
        "process.communicate()",
        "bz2.decompress(data)",
        "json.load(file)",
        "[line for line in sys.stdin]",
    ],
)
def test_a_read_without_a_limit_is_found(source: str):
    assert list(unbounded(ast.walk(ast.parse(source))))


def test_toml_is_parsed_in_one_place():
    assert [module.name for module in modules() if "import tomllib" in module.text] == ["hashelld.config.toml"]
