"""The question before something is done, and the answer after it."""

from __future__ import annotations

from typing import Final

from hashell.web.pages.buttons import button, in_shell, label_of, undo_label
from hashell.web.pages.form import EDITOR
from hashell.web.pages.markup import Html, joined, path, tag
from hashell.web.pages.plans import plan_of
from hashell.web.values import Question, Result, Viewer
from hashelld.model.secrecy.texts import masked_command


_AGAIN: Final = "Nothing was done: the cluster has changed since the preview."


def question(asked: Question, viewer: Viewer, form_verb: str = "") -> str:
    """What would happen, the same as a command of the shell, and the verb again to agree.

    With `form_verb`, the question comes from a form, and its button sends that form again.
    """
    verb = form_verb or asked.verb or label_of(_shown(asked.command))
    title = tag("h2", f"{verb}?", id="question-title")
    line = in_shell(_shown(asked.command))
    command = tag(
        "p",
        "The same in the shell: ",
        tag("code", line, class_="command"),
        tag("button", "Copy", type="button", data_copy=line),
    )
    if asked.refusal:
        close = tag("form", tag("button", "Close", autofocus=True), method="dialog")
        is_drawn = "\n" in asked.refusal  # Lines with a mark below the word that is wrong.
        why = tag("pre" if is_drawn else "p", asked.refusal, class_="error", tabindex=0 if is_drawn else None)
        link = tag("a", "cluster properties", href=path("settings", "property"))
        way = (
            tag("p", "To run without fencing, first switch it off in the ", link, ".")
            if asked.needs_fencing_off
            else None
        )
        return str(joined(title, why, way, command if asked.is_for_shell else None, close))
    warnings = [tag("p", text, class_="warning") for text in asked.warnings]
    again = tag("p", _AGAIN, class_="error", role="alert") if asked.is_repeated else None
    is_open = asked.command.startswith(("configure", "script", "undo"))
    plan = plan_of(asked.changes, is_open=is_open, has_deeds=not asked.type_to_confirm) if asked.changes else None
    agree = _send_form(asked, verb) if form_verb else _agree(asked, viewer, verb)
    return str(joined(title, again, warnings, plan, command, agree))


def _send_form(asked: Question, verb: str) -> Html:
    run = path("form", "run")
    agree = tag("button", verb, class_="main", form=EDITOR, formaction=run, name="version", value=asked.version)
    stakes = tag("input", type="hidden", form=EDITOR, name="stakes", value=" ".join(asked.stakes))
    return tag("p", agree, _cancel(is_first=True), stakes, class_="buttons")


def _shown(command: str) -> str:
    """What the user has typed goes back whole only in the hidden field of the form."""
    return "\n".join(map(masked_command, command.split("\n")))


def _agree(asked: Question, viewer: Viewer, verb: str) -> Html:
    fields = {"command": asked.command, "version": asked.version, "_xsrf": viewer.token}
    fields |= {"stakes": " ".join(asked.stakes), "verb": asked.verb}
    word = asked.type_to_confirm
    confirm = None
    if word:
        field = tag(
            "input",
            id="confirm",
            name="confirm",
            required=True,
            pattern=_exactly(word),
            title=f"Type {word}",
            autocomplete="off",
            spellcheck="false",
        )
        confirm = tag("p", tag("label", "To confirm, type ", tag("b", word), for_="confirm"), field)
    return tag(
        "form",
        [tag("input", type="hidden", name=name, value=value) for name, value in fields.items()],
        confirm,
        tag(
            "p", tag("button", verb, class_="danger" if word else "main"), _cancel(is_first=not word), class_="buttons"
        ),
        method="post",
        action=path("run"),
    )


def _exactly(word: str) -> str:
    """A pattern that only this word matches, as browsers read patterns."""
    return "".join(f"\\{sign}" if sign in r"^$\.*+?()[]{}|/" else sign for sign in word)


def _cancel(*, is_first: bool) -> Html:
    return tag("button", "Cancel", type="button", data_close=True, autofocus=is_first)


def result(done: Result, viewer: Viewer, form_verb: str = "", then: str = "") -> str:
    """What became of a command. It stays until the next one. After a success, the page `then` is opened."""
    words = "Done" if done.is_done else "Outcome unknown" if done.is_unknown else "Not done"
    undo = button(viewer, done.undo, undo_label(_shown(done.command), form_verb)) if done.undo else None
    line = tag("code", in_shell(_shown(done.command)), class_="command") if done.command else None
    return str(
        tag(
            "article",
            tag("p", tag("strong", f"{words}: "), line),
            tag("p", done.text, class_="text"),
            tag("p", undo, tag("button", "Close", type="button", data_dismiss=True), class_="buttons"),
            class_="result good" if done.is_done else "result bad",
            data_then=then or None,
        )
    )
