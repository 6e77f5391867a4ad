"""Which commands print secrets, and that stars never come back as values."""

from __future__ import annotations

import pytest

from hashell.errors import HashellError, Refused
from hashell.language.format import format_cib
from hashell.outcomes import Listing
from hashell.session.options import Options
from hashell.views.render import written
from hashell.views.theme import Theme
from tests.shell.memory import WEB, Shell


SECRET = "hush-hush-7"
HOOK = f"alert hook /bin/true to {{ https://u:{SECRET}@host attributes smtp_password=geheim }}"
CONFIGURATION = f"""{WEB}
primitive safe ocf:test:Web params port=1 password={SECRET} page="-p {SECRET}" meta token=geheim
{HOOK}
"""


def printed(shell: Shell, line: str) -> str:
    outcome = shell.run(line)
    return written(outcome, Theme(width=1_000)) + written(outcome, Theme(), as_json=True)


@pytest.mark.parametrize(
    "line",
    [
        "configure show",
        "configure show xml",
        "resource param safe show",
        "pcs config",
        "pcs alert config --output-format=json",
        "pcs resource config safe --output-format=cmd",
    ],
)
def test_a_pipe_gets_what_scripts_read_and_a_terminal_gets_stars(line: str) -> None:
    assert SECRET in printed(Shell(CONFIGURATION), line)
    shown = printed(Shell(CONFIGURATION, options=Options(shows_secrets=False)), line)
    assert "******" in shown
    assert SECRET not in shown
    assert "geheim" not in shown


@pytest.mark.parametrize("line", ["configure save -", "pcs cluster cib", "pcs config --show-secrets"])
def test_some_commands_print_secrets_on_a_terminal(line: str) -> None:
    assert SECRET in printed(Shell(CONFIGURATION, options=Options(shows_secrets=False)), line)


@pytest.mark.parametrize("line", ["node show", "status xml", "history log", "simulate"])
def test_other_commands_mask_them_in_a_pipe(line: str) -> None:
    shell = Shell(CONFIGURATION)
    shell.run("node attribute node1 set password 'geheim too'")
    shown = printed(shell, line)
    assert SECRET not in shown
    assert "geheim" not in shown
    assert " too" not in shown


def test_an_error_does_not_repeat_a_secret() -> None:
    with pytest.raises(HashellError) as error:
        Shell(WEB).run(f"configure primitive x ocf:test:Web params port=1 password={SECRET} op")
    assert "password=******" in str(error.value)
    assert SECRET not in str(error.value)


def test_an_error_does_not_repeat_an_ordinary_word_that_was_typed_as_a_secret() -> None:
    with pytest.raises(HashellError) as error:
        Shell(WEB).run("resource param web set password geheim surplus")
    assert "surplus" in str(error.value)
    assert "geheim" not in str(error.value)


def test_a_difference_tells_that_the_password_in_a_url_has_changed() -> None:
    shell = Shell(CONFIGURATION, options=Options(shows_secrets=False, force=True))
    shell.enter("configure")
    shell.run("delete hook")
    shell.run(HOOK.replace(SECRET, "another-7"))
    diff = shell.run("diff")
    assert isinstance(diff, Listing)
    assert "https://u:****** (another one)@host" in diff.text


@pytest.mark.parametrize(
    "line",
    [
        "resource param safe set password ******",
        "resource param safe set page '-p ******'",
        "configure set safe.password ******",
        "configure alert other /bin/true to https://u:******@host",
        "pcs resource update safe password=****** --force",
    ],
)
def test_stars_are_not_stored(line: str) -> None:
    shell = Shell(CONFIGURATION, options=Options(force=True))
    with pytest.raises(Refused, match="masked with stars"):
        shell.run(line)
    assert "*" not in format_cib(shell.session.applied().cib)


def test_a_value_that_only_has_stars_in_it_is_stored() -> None:
    shell = Shell(CONFIGURATION, options=Options(force=True))
    shell.run("resource param safe set page '****** welcome ******'")
    assert "****** welcome ******" in format_cib(shell.session.applied().cib)
