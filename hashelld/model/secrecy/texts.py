"""Secrets that a text itself gives away: `password=…`, a URL with a password, XML, the options of a command.

Each function takes `hide`, which gets a secret and returns what stands in its place. Masking twice changes nothing.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from typing import Final

from hashelld.model.pattern import pattern
from hashelld.model.secrecy.names import OTHER_STARS, STARS, has_stem, is_secret
from hashelld.model.secrecy.programs import Span, has_option, passwords_in


Hide = Callable[[str], str]

REFERENCE: Final = "secret:"
"""A value that begins so names the file of a secret, and is no secret itself."""
_URL: Final = pattern(r"""(://[^\s/:@"]{0,256}:)(?!\d+[/?,])([^\s"]{1,512}?)(?=@[^\s@/"]{0,256}(?:[\s/"]|\Z))""")
_HOOK: Final = pattern(
    r"https?://(?:hooks\.[\w.:-]{1,256}/(?:services/|workflows/|triggers/|hooks/)?|api\.telegram\.org/bot"
    r"|hc-ping\.com/|ntfy\.sh/|events\.(?:eu\.)?pagerduty\.com/integration/"
    r"|[\w.:@*-]{1,256}(?:/[\w.-]{1,64}){0,2}?/(?:(?:web)?hooks?|webhookb2)/)([\w/@:%+=.~*-]*[\w/=*-])"
)
"""The address of a web hook. Whoever knows its path can post there."""
_USER_NAMES: Final = ("user", "username")
_OF_SHARE: Final = pattern(r"""(?<![\w?&-])user(?:name)?=[^\s,%="']{1,256}%((?:(?!&quot;|\\["']|</\w)[^\s,"'])+)""")
"""`username=NAME%PASSWORD` among the options of mount.cifs."""
_NAMED: Final = pattern(
    r"(?<![\w.-])(?:([\w.-]{1,200})="
    r"|(--(?!(?:ask|no|single|two|with)-)(?:[a-z-]{1,40}-)?"
    r"(?:pass(?:w(?:or)?d|phrase)?|community|token|secret|api-?key)) +(?!-))"
)
_QUOTED: Final = pattern(r"""(\\"|&quot;)(.*?)(?:\1|$)|\$?(["'])((?:\\.|(?!\3)[^\\\n])*)(?:\3|\\?$)""", re.MULTILINE)
_BARE: Final = pattern(r"(?:(?!</\w)\S)*")
_NEXT: Final = pattern(r"""["'](?:\s+[\w:-]+=["']|/?>)""")
"""The end of an attribute in XML."""
_CLOSING: Final = pattern(r"""(?:\\?["']|&quot;)[/>,;:.)\]}]{0,4}\Z""")
"""Ends the quotes in which the name and its value stand."""
_REST: Final = pattern(r"""(?:\\.|[^"\\\n])*(?=")|[^'\n]*(?=')""")
_PLACEHOLDER: Final = pattern(r"(?:…|\.\.\.|VALUE|\{[\w-]+\}|\*{6}(?: \(another one\))?)[,;:.)\]]{0,3}\Z")
_TAG: Final = pattern(r"""<[\w-]+(?:\s+[\w:-]+\s*=\s*(?:\\?"[^"<]*(?:"|\Z)|'[^'<]*(?:'|\Z)))+""")
_ATTRIBUTE: Final = pattern(r"""([\w:-]+)(\s*=\s*)(\\?"|')(.*?)(\3|\Z)""", re.DOTALL)
_WORD: Final = pattern(r"""(?:\$'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"?|'[^']*'?|\\.?|[^\s"'\\])+""", re.DOTALL)
_PIECE: Final = pattern(r""""((?:\\.|[^"\\])*)"?|\$?'([^']*)'?|\\(.)""", re.DOTALL)
_COMPARISON: Final = pattern(
    r"""(?<![^\s(])(["']?([\w.#-]{1,200})["']?\s+(?:\w+:)?(?:eq|ne)\s+(?:(?:string|integer|number|version)\s+)?)"""
    r"""("[^"]*"|'[^']*'|\S+)"""
)
"""`NAME eq VALUE` in a rule that is one quoted word."""
_OPTION: Final = pattern(r"(--[\w-]+=?|-[qQVfmzAd]{0,4}[A-Za-z])(.*)", re.DOTALL)
_KEY_FILE: Final = pattern(r"/(?:etc|home|opt|root|run|srv|tmp|usr|var)/|~/|\.\.?/|[\w./-]+\.(?:key|pem)\Z")
_GIVES_VALUE: Final = pattern(r"(?:-\w*[vUB]|--(?:upd|attr-v|par|prop|val)[\w-]*=?)\Z")
_GIVES_NAME: Final = pattern(r"(?:-\w*[np]|--(?:na|attr-n|set-p|set-a)[\w-]*=?)\Z")
"""The options of crm_attribute, attrd_updater and crm_resource, with their abbreviations."""


def stars(_secret: str) -> str:
    """What usually stands in the place of a secret."""
    return STARS


def masked_value(name: str, value: str, hide: Hide = stars) -> str:
    """The value of a parameter or attribute as it may be shown."""
    if name in _USER_NAMES:
        return masked_text(f"{name}={value}", hide).partition("=")[2]
    if not is_secret(name):
        return masked_text(value, hide)
    return value if value.startswith(REFERENCE) or value in ("", STARS, OTHER_STARS) else hide(value)


def masked_text(text: str, hide: Hide = stars) -> str:
    """Any text, without the secrets that stand beside their names, in XML, in URLs, or in command lines."""
    text = _masked_spans(text, passwords_in(text), hide)
    if "://" in text and "@" in text:
        text = _URL.sub(lambda found: found[1] + masked_value("password", found[2], hide), text)
    if "://" in text:
        text = _masked_spans(text, (found.span(1) for found in _HOOK.finditer(text)), hide)
    if "%" in text and "user" in text:
        text = _masked_spans(text, (found.span(1) for found in _OF_SHARE.finditer(text)), hide)
    if ("=" not in text and "--" not in text) or not has_stem(text):
        return text
    if "<" in text:
        text = _TAG.sub(lambda found: _masked_tag(found[0], hide), text)
    parts, done = [], 0
    for found in _NAMED.finditer(text):
        name = found[1] or found[2]
        if found.start() >= done and is_secret(name) and not _is_path_at(name, text, found.end()):
            start, end = _value_at(text, found.start(), found.end())
            value = text[start:end]
            if _PLACEHOLDER.match(value) is None and not _is_harmless(name, value):
                parts += [text[done:start], masked_value(name, value, hide)]
                done = end
    return "".join((*parts, text[done:]))


def _masked_spans(text: str, spans: Iterable[Span], hide: Hide) -> str:
    parts, done = [], 0
    for start, end in spans:
        if end > done and _PLACEHOLDER.match(text[start:end].strip("\"'\\")) is None:
            parts += [text[done:start], hide(text[start:end])] if start >= done else []
            done = end
    return "".join((*parts, text[done:]))


def _is_path_at(name: str, text: str, at: int) -> bool:
    """Is it clear from its beginning that the value is a file? Its end is not searched: many more may follow in it."""
    return text.startswith("/", at) if name == "credentials" else name == "--key" and bool(_KEY_FILE.match(text, at))


def _is_harmless(name: str, value: str) -> bool:
    """Corosync's timer; the file among the options of mount.cifs. A password that follows is found by its own name."""
    is_file = (name == "credentials" and value.startswith("/")) or _is_key_file(name, value)
    return is_file or (name == "token" and value.isdigit())


def _is_key_file(option: str, value: str) -> bool:
    """As in `hashell web service --key FILE`, whose messages have to name the file."""
    return option == "--key" and _KEY_FILE.match(value) is not None


def _masked_tag(tag: str, hide: Hide) -> str:
    """`<nvpair name="password" value="…"`, in any order."""
    given = {found[1]: found[4] for found in _ATTRIBUTE.finditer(tag)}
    name = given.get("name") or given.get("attribute") or given.get("target-attribute", "")

    def attribute(found: re.Match[str]) -> str:
        value = masked_value(name, found[4], hide) if found[1] in ("value", "target-value") else found[4]
        return f"{found[1]}{found[2]}{found[3]}{value}{found[5]}"

    return _ATTRIBUTE.sub(attribute, tag) if is_secret(name) else tag


def _value_at(text: str, name_at: int, at: int) -> tuple[int, int]:
    """Where the value that follows a name begins and ends, without its quotes."""
    quote = text[name_at - 1] if name_at else ""
    if text[at : at + 1] == quote or _NEXT.match(text, at):
        return at, at  # "password="
    if (quoted := _QUOTED.match(text, at)) is not None:
        return quoted.span(2 if quoted[1] else 4)
    if quote in ('"', "'") and not text.startswith((STARS, REFERENCE), at):
        rest = _REST.match(text, at) if quote == '"' else None
        end = rest.end() if rest is not None else text.find(quote, at, at + 1_024)
        if end > at:
            return at, end  # "password=two words"
    bare = _BARE.match(text, at)
    assert bare is not None, "it also matches nothing"
    closing = _CLOSING.search(bare[0])
    return at, bare.end() if closing is None else at + closing.start()


def masked_command(line: str, hide: Hide = stars) -> str:
    """A command line of hashell or of one of the compatible programs, as it may be stored and shown."""
    if not has_stem(line) and not has_option(line) and "%" not in line:
        return masked_text(line, hide)
    spans = [found.span() for found in _WORD.finditer(line)]
    words = [_PIECE.sub(_unquoted, line[start:end]) for start, end in spans]
    shown = _masked_words(words, hide)
    parts, done = [], 0
    for (start, end), word, masked in zip(spans, words, shown, strict=True):
        if masked != word:
            parts += [line[done:start], _quoted(masked)] if masked else []
            done = end
    line = "".join((*parts, line[done:]))
    return _masked_spans(line, passwords_in(line), hide)  # A command of several words, as `cluster run` takes it.


def masked_words(words: Sequence[str]) -> str:
    """The same for the arguments of a program, as one line."""
    return " ".join(_masked_words(list(words), stars))


def _masked_words(words: list[str], hide: Hide) -> list[str]:
    shown = [_masked_word(words, at, hide) for at in range(len(words))]
    if _names_secret(words):
        _mask_options(words, shown, hide)
    return shown


def secrets_of_command(line: str) -> list[str]:
    """The secrets that `masked_command` would hide."""
    return _hidden(partial(masked_command, line))


def secrets_of_value(name: str, value: str) -> list[str]:
    """The secrets that `masked_value` would hide."""
    return _hidden(partial(masked_value, name, value))


def _hidden(mask: Callable[[Hide], str]) -> list[str]:
    found: list[str] = []

    def keep(secret: str) -> str:
        found.append(secret)
        return STARS

    mask(keep)
    return found


def _unquoted(piece: re.Match[str]) -> str:
    return re.sub(r'\\(["\\])', r"\1", piece[1]) if piece[1] is not None else piece[2] or piece[3] or ""


def _quoted(word: str) -> str:
    return "'" + word.replace("'", "'\"'\"'") + "'" if re.search(r"""[\s"'\\]""", word) else word


def _masked_word(words: list[str], at: int, hide: Hide) -> str:
    """`NAME=VALUE`, `set NAME VALUE`, `set ID.NAME VALUE`, `--password VALUE`, and `NAME eq VALUE` in a rule."""
    word, last, before = words[at], words[at - 1] if at else "", words[at - 2] if at > 1 else ""
    if before == "set" and "=" not in last and "constraint" not in words[:3]:  # There, a set has resources.
        is_stashed = words[at - 4 : at - 3] == ["secret"]  # resource secret ID set NAME VALUE
        return masked_value("password" if is_stashed else last.rpartition(".")[2], word, hide)
    if last.rpartition(":")[2] in ("eq", "ne") and is_secret(before):
        return masked_value(before, word, hide)
    if last.startswith("--") and "=" not in last and is_secret(last) and not _is_key_file(last, word):
        return masked_value(last, word, hide)
    word = _COMPARISON.sub(lambda found: found[1] + masked_value(found[2], found[3], hide), word)
    name, equals, value = word.partition("=")
    if _is_key_file(name, value):
        return word
    if equals and re.fullmatch(r"[\w.:#$-]+", name):
        return f"{name}={masked_value(name, value, hide)}"
    return masked_text(word, hide)


def _names_secret(words: list[str]) -> bool:
    """Does an option give the name of a secret, as in `-n db_password`?"""
    options = zip(map(_OPTION.match, words), [*words[1:], ""], strict=True)
    return any(found and _GIVES_NAME.match(found[1]) and is_secret(found[2] or after) for found, after in options)


def _mask_options(words: list[str], shown: list[str], hide: Hide) -> None:
    """Mask what follows `-v`. Earlier releases stored it without quotes, so it lasts until the next option."""
    is_next = is_inside = False
    for at, word in enumerate(words):
        option = None if is_next else _OPTION.match(word)
        if is_next:
            shown[at], is_next = masked_value("password", word, hide), False
        elif option is not None:
            is_inside = _GIVES_VALUE.match(option[1]) is not None
            is_next = is_inside and not option[2] and not option[1].endswith("=")
            shown[at] = option[1] + masked_value("password", option[2], hide) if is_inside else shown[at]
        elif is_inside:
            shown[at] = ""
