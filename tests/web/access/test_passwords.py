"""Names and passwords, checked by real modules of PAM with a service and users of this test's own."""

from __future__ import annotations

from pathlib import Path
from socket import AF_UNIX, SOCK_STREAM, socket
from threading import Thread

import pytest

from hashell.errors import HashellError, Refused
from hashell.web.access.ask import token_for
from hashell.web.access.pam import Pam
from hashell.web.access.passwords import FAILURE_MS, WRONG, Clock, Passwords, is_ordinary
from hashell.web.access.tries import (
    FIRST_MS,
    FORGOTTEN_MS,
    FREE_OF_ADDRESS,
    LONGEST_MS,
    REMEMBERED_MAX,
    Tries,
    network_of,
)
from hashell.web.access.values import SignedIn, SignIn


CHECK = """\
#!/bin/sh
# The password of a user is in the file of that name. The file "locked" names users who may not sign in.
folder={folder}
case "$PAM_TYPE" in
    auth) read -r typed || [ -n "$typed" ]; [ -f "$folder/$PAM_USER" ] && [ "$typed" = "$(cat "$folder/$PAM_USER")" ] ;;
    account) ! grep -qx "$PAM_USER" "$folder/locked" ;;
esac
"""
ANNA = "correct horse"


@pytest.fixture
def pam(tmp_path: Path) -> Pam:
    users, services = tmp_path / "users", tmp_path / "pam.d"
    users.mkdir()
    services.mkdir()
    (users / "anna").write_text(ANNA)
    (users / "bert").write_text("battery")
    (users / "locked").write_text("bert\n")
    check = tmp_path / "check"
    check.write_text(CHECK.format(folder=users))
    check.chmod(0o755)
    (services / "hashell").write_text(
        f"auth required pam_exec.so quiet expose_authtok {check}\naccount required pam_exec.so quiet {check}\n"
    )
    return Pam("hashell", str(services))


def test_pam_checks_the_password_and_the_account(pam: Pam) -> None:
    assert pam.user_of("anna", ANNA, "192.0.2.1") == "anna"
    assert pam.user_of("anna", "wrong") is None
    assert pam.user_of("nobody-here", ANNA) is None
    assert pam.user_of("bert", "battery") is None, "the account is locked"
    assert pam.user_of("anna", f"{ANNA}\0more") is None
    assert pam.user_of("", "") is None


class ClosedMeanwhile(socket):
    """A socket that is closed while a thread waits for a connection."""

    def accept(self) -> tuple[socket, object]:
        self.close()
        return super().accept()


def test_it_ends_when_its_socket_is_closed() -> None:
    with ClosedMeanwhile(AF_UNIX, SOCK_STREAM) as listener:
        Passwords(lambda *_asked: None, str).serve(listener)
    assert listener.fileno() < 0


def test_root_does_not_sign_in_with_a_password() -> None:
    assert is_ordinary("daemon")
    assert not is_ordinary("root")
    assert not is_ordinary("nobody-here")


def test_without_a_service_nobody_signs_in(tmp_path: Path) -> None:
    assert Pam("hashell", str(tmp_path)).user_of("anna", ANNA) is None


class FakeClock(Clock):
    """Time passes only when somebody waits, or when the test says so."""

    def __init__(self) -> None:
        self.now_ms = 0

    def now(self) -> int:
        return self.now_ms

    def sleep(self, span_ms: int) -> None:
        self.now_ms += span_ms


def test_every_failure_has_the_same_words_and_comes_after_the_same_time(pam: Pam) -> None:
    clock = FakeClock()

    def check(user: str, password: str, address: str) -> str | None:
        clock.now_ms += 900 if user == "anna" else 3  # Without a user, there is no password to compare with.
        return pam.user_of(user, password, address)

    service = Passwords(check, lambda user: f"token of {user}", clock)
    for user, password in (("anna", "wrong"), ("nobody-here", ANNA), ("bert", "battery")):
        begun = clock.now_ms
        assert service.answer(SignIn(user=user, password=password, address="::1")) == SignedIn(refusal=WRONG)
        assert clock.now_ms - begun == FAILURE_MS
    begun = clock.now_ms
    assert service.answer(SignIn(user="anna", password=ANNA, address="::1")) == SignedIn(token="token of anna")
    assert clock.now_ms - begun < FAILURE_MS, "nobody waits for the right password"


def test_wrong_passwords_make_slower_for_one_user_at_one_address() -> None:
    tries, waits, now = Tries(), [], 0
    for _ in range(9):
        tries.failed(now, "anna", "::1")
        waits.append(tries.wait_ms(now, "anna", "::1"))
        now += waits[-1]
        assert tries.wait_ms(now, "anna", "::1") == 0
    assert waits == [1_000, 2_000, 4_000, 8_000, 16_000, 32_000, LONGEST_MS, LONGEST_MS, LONGEST_MS]
    tries.failed(now, "anna", "::1")
    assert tries.wait_ms(now, "anna", "::2") == tries.wait_ms(now, "bert", "::1") == 0
    tries.succeeded("anna", "::1")
    assert tries.wait_ms(now, "anna", "::1") == 0


def test_an_address_that_tries_many_users_is_slowed_down_too() -> None:
    tries = Tries()
    for at in range(FREE_OF_ADDRESS):
        tries.failed(0, f"user{at}", "::1")
    assert tries.wait_ms(0, "anna", "::1") == 0
    tries.failed(0, "another", "::1")
    assert tries.wait_ms(0, "anna", "::1") == FIRST_MS
    assert tries.wait_ms(0, "anna", "::2") == 0


def test_wrong_tries_are_forgotten_and_their_number_is_limited() -> None:
    tries = Tries()
    for at in range(REMEMBERED_MAX):
        tries.failed(0, "anna", f"2001:db8::{at:x}")
    assert tries.wait_ms(0, "anna", "2001:db8::0") == 0, "the oldest made room"
    assert tries.wait_ms(0, "anna", f"2001:db8::{REMEMBERED_MAX - 1:x}") == FIRST_MS
    assert not tries.is_forgotten(FORGOTTEN_MS - 1)
    assert tries.is_forgotten(FORGOTTEN_MS)


def test_a_whole_network_of_ipv6_counts_as_one_address() -> None:
    assert network_of("2001:db8::1") == network_of("2001:db8::ffff:1") != network_of("2001:db8:0:1::1")
    assert network_of("192.0.2.1") != network_of("192.0.2.2")
    assert network_of("") == ""


def test_who_tries_too_soon_is_told_to_wait(pam: Pam) -> None:
    clock = FakeClock()
    service = Passwords(pam.user_of, str, clock)
    asked = SignIn(user="anna", password="wrong", address="::1")
    for _ in range(3):
        assert service.answer(asked).refusal == WRONG
        clock.now_ms += 2_000
    assert "Wait" not in service.answer(asked).refusal
    refused = service.answer(SignIn(user="anna", password=ANNA, address="::1"))
    assert refused == SignedIn(refusal="Too many failed attempts. Wait 6 s, then try again.")


def test_the_web_service_gets_a_token_over_the_socket(pam: Pam, tmp_path: Path) -> None:
    def token_of(user: str) -> str:
        if user != "anna":
            raise HashellError("hashelld does not answer")
        return "a token"

    path = str(tmp_path / "s")
    with socket(AF_UNIX, SOCK_STREAM) as listener:
        listener.bind(path)
        listener.listen()
        Thread(target=Passwords(pam.user_of, token_of).serve, args=(listener,), daemon=True).start()
        assert token_for("anna", ANNA, "192.0.2.1", path) == "a token"
        with pytest.raises(Refused, match=WRONG):
            token_for("anna", "wrong", "192.0.2.1", path)
        with pytest.raises(Refused, match="too long"):
            token_for("anna", "x" * 5_000, "192.0.2.1", path)
    with pytest.raises(Refused, match=r"cannot be checked.*hashell web link"):
        token_for("anna", ANNA, "192.0.2.1", str(tmp_path / "nothing"))
