"""What is a secret, and how it is masked in values, texts and command lines."""

from __future__ import annotations

from random import Random

import pytest

from hashelld.model.administration import Alert, Recipient
from hashelld.model.controls import clean, clean_json
from hashelld.model.history import NodeStatus
from hashelld.model.resource import AttributeSet, Bundle, NvPair, Operation, Primitive
from hashelld.model.secrecy.known import Known
from hashelld.model.secrecy.names import is_secret
from hashelld.model.secrecy.texts import masked_command, masked_text, masked_value, masked_words
from hashelld.model.secrecy.values import masked, secrets_in


SECRETS = """
access_key admin_password apikey api-key auth_pass check_passwd community credentials db_passwd DB_PASSWORD
erlang_cookie hexadecimal_kg ilo_password master-password monpassword pass passphrase passwd secret secret_key
smtp_password snmp_community snmp_priv_passwd test_pass token
"""
OTHERS = """
auth bypass check_passwd_use_empty cookie_file erlang_cookie_file fail-count-secrets key key_file keyfile login
master-vault_secrets no_password op_key operation_key
passwd_method passwd_script passwords-data-status replication_master_ssl_key
snmp_priv_passwd_script token_file transition-key use_cookies
"""


def test_names_of_secrets_are_told_from_the_others_that_agents_have() -> None:
    assert [name for name in SECRETS.split() if not is_secret(name)] == []
    assert [name for name in OTHERS.split() if is_secret(name)] == []


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("password=x y=1", "password=* y=1"),
        ("api_key=a,b;c d", "api_key=* d"),
        ('out="passwd=\\"a b\\" z"', 'out="passwd=\\"*\\" z"'),
        ('options="user=a password=b" x="y"', 'options="user=a password=*" x="y"'),
        ("'password=two words' x", "'password=*' x"),
        ("mysql --password hush -h db", "mysql --password * -h db"),
        ("https://user:p@ss@host/a@b", "https://user:*@host/a@b"),
        ("https://user:p/w@host", "https://user:*@host"),
        ("redis://:hush@host", "redis://:*@host"),
        ('<nvpair value="a > b" name="password"/>', '<nvpair value="*" name="password"/>'),
        ("<nvpair name='passwd' value='was cut he", "<nvpair name='passwd' value='*"),
        ("<longdesc>try password=x</longdesc>", "<longdesc>try password=*</longdesc>"),
        ("credentials=/etc/smb.cred,password=abc", "credentials=/etc/smb.cred,password=*"),
    ],
)
def test_a_text_gives_its_secrets_away(text: str, expected: str) -> None:
    assert masked_text(text) == expected.replace("*", "******")


@pytest.mark.parametrize(
    "text",
    [
        "passwd_file=/etc/x password=secret:bmc",
        "http://host:80/a@b mailto:a@b",
        '<op reason="with password=" rc="1"/>',
        "token=3000 password=… password={password}",
        "-o credentials=/etc/smb.cred,vers=3",
        "add --show-secrets to see them",
        "ansible --ask-pass all",
    ],
)
def test_other_texts_stay(text: str) -> None:
    assert masked_text(text) == text


@pytest.mark.parametrize(
    "line",
    [
        "configure primitive a Dummy params password=* port=1",
        "resource param a set password *",
        "configure set a.community *",
        "crm_resource -r a --set-parameter password --parameter-value *",
        "crm_resource -v * -r a -ppassword",
        "crm_attribute -n db_password -v * -l reboot",
        "crm_attribute --update=* --name=db_password",
        "attrd_updater -U* -n db_password",
        "pcs alert recipient add a value=https://u:*@host",
        "configure location l a rule 1: db_password eq *",
        "constraint location vip rule 'snmp_community eq *'",
        "pcs constraint location vip rule '#uname ne a and (db_password eq string * )'",
        "resource secret a set anything *",
        """configure xml '<primitive id="a"><nvpair name="password" value="*"/></primitive>'""",
    ],
)
def test_command_lines_of_all_programs_are_masked(line: str) -> None:
    assert masked_command(line.replace("*", "hush")) == line.replace("*", "******")


@pytest.mark.parametrize("between", [" ", "="])
def test_the_file_of_a_key_is_no_secret(between: str) -> None:
    for file in ("/etc/hashell/web.key", "/etc/ssl/private/web", "web.pem", "./web"):
        line = f"web service --key{between}{file}"
        assert masked_command(line) == masked_text(line) == line
    assert masked_command(f"tool --key{between}/x9Qz+k/1") == f"tool --key{between}******"


def test_a_value_of_several_words_is_masked_as_a_whole() -> None:
    expected = "crm_attribute -n password -v ****** -q"
    assert masked_command("crm_attribute -n password -v as it was stored -q") == expected
    assert masked_words(("crm_attribute", "-n", "password", "-v", "-a 'b", "-q")) == expected
    assert masked_command('configure primitive a X password="a b" x=1') == "configure primitive a X password=****** x=1"


def test_masking_twice_changes_nothing() -> None:
    pieces = ("password=", "x=", " ", '"', "'", "a", "b c", "://u:", "@h", "-n token", " -v ", "\n", ",")
    random = Random(1)
    for _ in range(3_000):
        text = "".join(random.choices(pieces, k=random.randint(1, 6)))
        assert masked_text(masked_text(text)) == masked_text(text), text


def test_every_place_with_names_and_values_is_masked() -> None:
    def everything(secret: str) -> tuple[object, ...]:
        sets = (AttributeSet((NvPair("password", secret), NvPair("port", "1"))),)
        operation = Operation("monitor", sets[0].pairs, sets, sets)
        recipient = Recipient(value=f"https://u:{secret}@h", params=sets, meta=sets)
        return (
            Primitive(id="secrets", params=sets, meta=sets, operations=(operation,) * 9),
            Alert(id="a", path="/a", recipients=(recipient,)),
            Bundle(id="b", container="podman", options=(("options", f"-e DB_PASSWORD={secret}"),)),
            NodeStatus(node="n", attributes={"db_password": secret, "master-secrets": "100"}),
            {"name": "password", "value": secret, "secrets": "Started"},
        )

    assert masked(everything("hush")) == everything("******")
    assert secrets_in(everything("hush")) == {"hush"}
    assert masked_value("password", "secret:bmc") == "secret:bmc"


def test_names_and_ordinary_words_are_not_garbled() -> None:
    known = Known(("public", "node1", "online", "Xq7-db-main", "Tr0ub4dor&3"), ("node1", "Xq7-db-main-ip"))
    status = "node1 is online; public and Xq7-db-main-ip run"
    assert known.masked(f"{status}: Tr0ub4dor&3") == f"{status}: ******"
    said = "public-ip on node1: snmpget -cpublic, 'public', xTr0ub4dor&amp;3"
    assert known.masked_free(said) == "public-ip on node1: snmpget -c******, '******', x******"


def test_a_secret_that_an_earlier_daemon_has_cut_is_masked() -> None:
    assert Known(("Tr0ub4dor&3",)).masked_free("x" * 393 + "Tr0ub4d") == "x" * 393 + "******"


def test_control_characters_are_removed_from_text_and_written_out_in_json() -> None:
    assert clean("a\x1b]0;title\x07b\x1b[31mc\x9b\x7f\u202e\rd\te\n") == "abcd\te\n"
    assert clean("a\x1b]never ended\nb") == "anever ended\nb"
    assert clean_json('"\x9b\x7f\u202e→"') == '"\\u009b\\u007f\\u202e→"'
