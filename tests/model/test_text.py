"""Text as people have it: saved by Windows, copied from web pages, in old encodings."""

# ruff: noqa: RUF001 - the signs that look like others are what is tested

from __future__ import annotations

import pytest

from hashelld.model.text import LINES, STATEMENTS, TOML, XML, TextRefused, cleaned, form_of, text_of


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_utf8_with_or_without_a_mark(encoding):
    assert text_of("name=Müller\r\n".encode(encoding)) == "name=Müller\n"


@pytest.mark.parametrize("form", [STATEMENTS, TOML, LINES, XML])
@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le", "utf-16-be", "utf-32"])
def test_utf16_is_refused_with_the_way_to_convert_it(encoding, form):
    with pytest.raises(TextRefused, match=r"line 1, .*iconv -f UTF-16 -t UTF-8"):
        text_of("# Müller\r\n".encode(encoding), form)


@pytest.mark.parametrize("end", ["\n", "\r\n", "\r", "\r\r\n"])
def test_line_ends(end):
    assert text_of(f"one \\{end}two{end}".encode()) == "one \\\ntwo\n"


@pytest.mark.parametrize(
    ("pasted", "typed"),
    [
        ("params state=“/run/a b”", 'params state="/run/a b"'),
        ("params state=„x“ op ‘y’", "params state=\"x\" op 'y'"),
        ("op\u00a0monitor\u2009interval=10s\u200b", "op monitor interval=10s"),
        ("location l web –inf: n", "location l web -inf: n"),
        ("score=−5 a‑b", "score=-5 a-b"),
        ("load replace –force –F —", "load replace --force -F -"),
        ('description="Petra’s – “new” shop"', 'description="Petra’s – “new” shop"'),
        ("# “keep” – this", "# “keep” – this"),
        ("\ufeffproperty a=b", "property a=b"),
        ("name=Büro", "name=Büro"),
        ('name="👨\u200d🔬"', 'name="👨\u200d🔬"'),
    ],
)
def test_typographic_signs_mean_what_was_typed(pasted, typed):
    assert cleaned(pasted) == typed


@pytest.mark.parametrize(
    ("text", "line", "column", "told"),
    [
        ("one\nweb–server", 2, 4, "en dash"),
        ("state=/run/x”", 1, 13, "right double quotation mark"),
        ("name=Petra’s", 1, 11, "straight quote"),
        ("a \x1b[32mb", 1, 3, "U+001B"),
        ("a\0", 1, 2, "U+0000"),
    ],
)
def test_what_is_not_clear_is_refused_with_its_place(text, line, column, told):
    with pytest.raises(TextRefused, match=told.replace("+", r"\+")) as refused:
        cleaned(text)
    assert (refused.value.line, refused.value.column) == (line, column)


@pytest.mark.parametrize(
    ("form", "text"),
    [(STATEMENTS, "# ü\nnode a"), (TOML, 'a = "b" # ü'), (LINES, "node a # ü"), (XML, "<a><!-- ü --></a>")],
)
def test_a_comment_may_be_in_an_old_code_page(form, text):
    assert text_of(text.encode("cp1252"), form) == text.replace("ü", "\ufffd")


@pytest.mark.parametrize(
    ("form", "text", "place"),
    [
        (STATEMENTS, "# ü\rnode a description=#ü", "line 2, column 21"),
        (TOML, 'a = "ü" # ü', "line 1, column 6"),
        (TOML, 'a = "#ü"', "line 1, column 7"),
        (LINES, "# ü\rnode ü", "line 2, column 6"),
        (XML, '<a b="ü"/>', "line 1, column 7"),
    ],
)
def test_a_foreign_byte_in_a_value_is_refused_with_its_place(form, text, place):
    with pytest.raises(TextRefused, match=f"{place}: the byte 0xfc is not UTF-8"):
        text_of(text.encode("cp1252"), form)


def test_toml_strings_keep_their_signs():
    text = 'a = “x” # “y”\nb = """\n“z”\n"""\n'
    assert cleaned(text, TOML) == 'a = "x" # “y”\nb = """\n“z”\n"""\n'


def test_stored_xml_keeps_its_values_and_declares_its_encoding():
    stored = '<a b="x\u00a0–\u200b“y”" c=“z”><!-- – --></a>'
    assert cleaned(stored, XML) == stored.replace("“z”", '"z"')
    declared = '<?xml version="1.0" encoding="iso-8859-1"?><a b="ü"/>'
    assert text_of(declared.encode("iso-8859-1"), XML) == declared
    converted = declared.replace("iso-8859-1", "UTF-16")
    assert text_of(converted.encode(), XML) == converted
    edited = declared.replace("iso-8859-1", "US-ASCII")
    assert text_of(edited.encode(), XML) == edited
    with pytest.raises(TextRefused, match="encoding windows-1252; save the file as UTF-8, and declare that"):
        text_of(declared.replace("iso-8859-1", "windows-1252").replace("ü", "Á").encode(), XML)
    with pytest.raises(TextRefused, match="encoding klingon; save"):
        text_of(declared.replace("iso-8859-1", "klingon").encode("iso-8859-1"), XML)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_the_form_of_a_configuration(encoding):
    assert form_of("\n <cib/>".encode(encoding)) is XML
    assert form_of("node elm".encode(encoding)) is STATEMENTS
