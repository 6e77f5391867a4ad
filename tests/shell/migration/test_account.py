"""The account of an import: no statement is forgotten in silence."""

from __future__ import annotations

from hashell.migration.account import Account, Fate, without_effect


def test_a_statement_that_nobody_marks_becomes_a_notice() -> None:
    account = Account()
    block = account.enter("totem", "a.conf:1")
    block.enter("token", "a.conf:2").carry()
    block.enter("colour", "a.conf:3")
    fates = {line.word: line.fate for line in account.close()}
    assert fates == {"totem": Fate.CARRIED, "token": Fate.CARRIED, "colour": Fate.UNREAD}
    assert account.notices == ("a.conf:3: colour (in totem) is not carried over; check whether you need it",)


def test_an_unknown_block_is_one_notice() -> None:
    account = Account()
    account.enter("garden", "a.conf:1").enter("colour", "a.conf:2")
    account.close()
    assert account.notices == (
        "a.conf:1: garden is not carried over, nor is what it contains: colour; check whether you need it",
    )


def test_to_carry_a_block_over_does_not_cover_what_is_in_it() -> None:
    account = Account()
    line = account.enter("ip", "a.conf:1")
    line.enter("scope")
    line.carry()
    account.close()
    assert account.notices[0].startswith("a.conf:1: scope (in ip) ")


def test_what_has_no_effect_is_listed_once_for_each_reason() -> None:
    account = Account()
    block = account.enter("logging", "a.conf:4")
    block.enter("debug", "a.conf:5")
    block.ignore("logs go to the journal", whole=True)
    assert without_effect(account.close())[1:] == ("  a.conf:4: logging: logs go to the journal",)
    assert not account.notices


def test_a_loss_outweighs_other_marks_and_begins_with_the_word() -> None:
    account = Account()
    entry = account.enter("script", "a.conf:7")
    entry.lose("nothing can run it")
    entry.carry()
    assert account.close()[0].fate is Fate.LOST
    assert account.losses == ("a.conf:7: script: nothing can run it",)
