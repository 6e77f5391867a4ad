"""Conversion of Markdown to man pages."""

from __future__ import annotations

import pytest

from hashell.generate.pandoc import PageError, man_pages
from hashelld import __version__


HEAD = "# {0}(7)\n\n## NAME\n\n{0} \N{EN DASH} a thing\n\n"
LONG = "word " * 20
CASES = {
    "See [hashelld(8)](hashelld.8.md).": "See \\f[B]hashelld\\f[R](8).",
    "See [files](hashelld.8.md#files).": "See files (\\f[B]hashelld\\f[R](8)).",
    "See [below](#below).": "See below.",
    "`a.b`": "\\f[B]a.b\\f[R]",
    "`INFINITY`": "\\f[B]INFINITY\\f[R]",
    "`--file PATH`": "\\f[B]\\-\\-file \\f[R]\\f[I]PATH\\f[R]",
    "| Key | Meaning |\n|---|---|\n| `a` | b |": ".TP 8\n\\f[B]a\\f[R]\nb",
    f"| Key | Default | Meaning |\n|---|---|---|\n| `a` | `1s` | {LONG}|\n| `b` | | Short. |": (
        f".TP 8\n\\f[B]a\\f[R]\n{LONG}Default: \\f[B]1s\\f[R].\n.TP 8\n\\f[B]b\\f[R]\nShort."
    ),
    f"| Key | Fix | Meaning |\n|---|---|---|\n| `a` | Wait. | {LONG}|": f".TP 8\n\\f[B]a\\f[R]\n{LONG}Fix: Wait.",
    "#### go away\n\n`go away NODE`\n\nGo.": ".TP 8\n\\f[B]go away \\f[R]\\f[I]NODE\\f[R]\nGo.",
    "#### go away\n\nGo.\n\n### Next\n\nx": ".TP 8\ngo away\nGo.\n.SS Next\nx",
    "```text\n.SH x\n```": '.IP "" 4\n.EX\n\\&.SH x\n.EE',
}
"""Markdown -> man page."""


@pytest.fixture(scope="module")
def pages() -> dict[str, str]:
    """All cases, each as a page. They are converted together, because pandoc starts slowly."""
    return man_pages({f"page{n}.7": f"{HEAD.format(f'page{n}')}## TEXT\n\n{text}" for n, text in enumerate(CASES)})


def test_a_page_has_a_title_and_a_name_that_apropos_reads(pages):
    assert '.TH "PAGE0" "7"' in pages["page0.7"]
    assert f'"hashell {__version__}" "hashell manual"' in pages["page0.7"]
    assert "\n.SH NAME\npage0 \\- a thing\n" in pages["page0.7"]


@pytest.mark.parametrize("number", range(len(CASES)), ids=list(CASES))
def test_markdown_becomes(pages, number):
    assert pages[f"page{number}.7"].partition(".SH TEXT\n")[2].strip() == list(CASES.values())[number]


@pytest.mark.parametrize("text", ["", HEAD.format("other"), "# thing(7)\n\n## TEXT\n\nx"])
def test_a_page_without_its_beginning_is_refused(text):
    with pytest.raises(PageError, match=r"^thing\.7: the page has to begin with"):
        man_pages({"thing.7": text})
