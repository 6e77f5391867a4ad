"""Passwords in the command lines of other programs, in the options of mounts, and in the addresses of web hooks."""

from __future__ import annotations

import json
import shlex
import time
from random import Random
from xml.sax.saxutils import escape

import pytest

from hashelld.model.resource import AttributeSet, NvPair, Primitive
from hashelld.model.secrecy.texts import masked_command, masked_text, secrets_of_command
from hashelld.model.secrecy.values import masked, secrets_in


STARS = "******"
WITH_SECRET = r"""
mysqladmin -uroot -p§ ping
/usr/bin/mysql -h db -P 3306 -u mysql -p§
mariadb-admin -p'§' ping
mysql -e "select 1; select 2" -p"§" shop
mysql '-p§' shop
sudo -u mysql mysql -Nsp§ -e 'select 1' | grep -q 1
ssh -p 22 db 'mysqladmin -p§ ping' && mkdir -p /run/x
test "$(mysql -p§)" = 1
redis-cli -h mysql -p 6379 -a § ping
redis-cli -a '§' ping; cp -a x y
redis-cli --pass § ping
env REDISCLI_AUTH=§ redis-cli ping
curl -u admin:§ http://localhost/
curl -fsu 'admin:§' http://localhost/
curl -s >/dev/null 2>&1 --user admin:"§" http://localhost/
curl -uadmin:§ http://localhost/
curl -H 'Authorization: Bearer §' -H 'Accept: text/plain' http://localhost/
curl -H "X-Api-Key: §" http://localhost/
wget --header='Authorization: Basic §' http://localhost/
sshpass -p § ssh -p 22 db true
ipmitool -H bmc -p 623 -U admin -P § chassis status
fence_ipmilan -a bmc -l admin -p § -o status
ldapsearch -x -D cn=admin -w § -b dc=x
smbclient -L files -U bob%§
snmpget -v2c -c § switch sysUpTime.0
mongosh -u root -p § --eval 1
check-it --token § --quiet
username=a%§
vers=3,user=DOM/a%§,uid=0
mount -t cifs -o username=a%§,ro //files/x /mnt
https://hooks.slack.com/services/§
https://discord.com/api/webhooks/§
https://chat.example.org:8065/hooks/§
curl -d x https://api.telegram.org/bot§
""".strip().splitlines()
HARMLESS = r"""
ssh -p 22 db true
mkdir -p /var/lib/mysql -p
psql -p 5432 -U postgres
cp -a /a /b
mysql -u root -p shop
mysql -P3306 --protocol=tcp
mysqladmin ping; ssh -p22 db
mysqladmin ping && psql -p5432
redis-cli -p 6379 ping | grep -a PONG
curl -u admin http://localhost:80/
curl -H 'Host: shop' -o /tmp/u:x http://localhost/
sshpass -f /etc/pw ssh -p 22 db
find /var/lib/mysql -perm 600 -print
docker run --name mysql -p3306:3306 x
crm_resource -r mysql -ptarget-role -v Stopped
fence_xvm -p 1229
mysql -p$PW; redis-cli -a "$(cat /etc/pw)" ping; curl -u "a:${PW}" h
https://example.org/status?user=a%40b
To use it: curl -H 'Authorization: Bearer TOKEN'.
""".strip().splitlines()


def checked(command: str) -> tuple[Primitive]:
    return (Primitive(id="c", params=(AttributeSet((NvPair("command", command),)),)),)


@pytest.mark.parametrize("line", WITH_SECRET)
def test_a_password_is_masked_wherever_its_command_stands(line: str) -> None:
    clear, hidden = line.replace("§", "Hu5h.x"), line.replace("§", STARS)
    assert masked(checked(clear)) == checked(hidden)
    assert secrets_in(checked(clear)) == {"Hu5h.x"}
    assert masked_text(hidden) == hidden
    for typed in (f"resource param c set command {shlex.quote(clear)}", f"cluster run {clear}"):
        assert "Hu5h" not in masked_command(typed)
        assert secrets_of_command(typed) == ["Hu5h.x"]


@pytest.mark.parametrize("line", WITH_SECRET)
def test_the_text_around_a_quoted_command_stays(line: str) -> None:
    def written(secret: str) -> list[str]:
        command = line.replace("§", secret)
        in_xml = escape(command, {'"': "&quot;"})
        return [f'command={json.dumps(command)} x="-p y"', f'<nvpair name="command" value="{in_xml}" id="a"/>']

    assert list(map(masked_text, written("Hu5h.x"))) == written(STARS)


@pytest.mark.parametrize("line", HARMLESS)
def test_harmless_words_stay(line: str) -> None:
    assert masked_text(line) == masked_command(line) == line


@pytest.mark.parametrize("word", ["'a b;c|d'", "'$ecret'", r"a\ b", "a'b c'd", "a&b", "a:b@c/d", "'/x'", "secret:x"])
def test_all_of_a_password_is_masked(word: str) -> None:
    for line in ("mysql -p§ shop", "redis-cli -a § ping", "curl -u admin:§ h"):
        assert masked_text(line.replace("§", word)).replace("'", "") == line.replace("§", STARS)


def test_masking_twice_changes_nothing() -> None:
    pieces = ("mysql -p", "curl -u a:", "redis-cli -a ", "user=a%", "http://h/hooks/", " ", '"', "'", "a", ";", "\n")
    random = Random(1)
    for _ in range(3_000):
        text = "".join(random.choices(pieces, k=random.randint(1, 6)))
        assert masked_text(masked_text(text)) == masked_text(text), text


@pytest.mark.gate
@pytest.mark.parametrize(
    "piece",
    [
        *(
            "mysql ",
            "mysql -p'",
            'curl -u \\"',
            "curl -H &quot;",
            "mysql $(",
            "sshpass -p ",
            "fence_a ",
            " ",
            "\\",
            '"',
        ),
        *("user=", "user=a%", "http://h/hooks/.", "http://hooks.", ".", "credentials=/", "--key=/etc/", "--token "),
    ],
)
def test_the_time_is_linear(piece: str) -> None:
    """A search that begins again at each piece would take minutes."""
    text = f"mysql -x http://h/hooks/{piece * (150_000 // len(piece))}"
    began = time.process_time()
    masked_text(text)
    assert time.process_time() - began < 3
