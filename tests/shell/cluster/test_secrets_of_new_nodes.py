"""A machine that is set up by ssh gets the secrets, and one that joins with a token is told which it lacks."""

from __future__ import annotations

from base64 import urlsafe_b64decode
from pathlib import Path

import msgspec

from hashell.client.secret_files import keep_secret
from hashell.cluster import config_files
from hashell.cluster.init.run import carry_out
from hashell.cluster.secrets import secrets_in, secrets_of_devices, send_secrets
from hashell.language.lower import read_cib
from tests.shell.cluster.new_machines import plan_in, shell_with
from tests.shell.cluster.ssh.logins import Login
from tests.shell.memory import Shell


class OlderToken(msgspec.Struct):
    toml: str
    key: str


def with_secret(folder: Path) -> str:
    keep_secret("power", "sesame", str(folder / "secrets"))
    return config_files.with_values(plan_in(folder).toml, {("agents", "secrets"): str(folder / "secrets")})


def test_init_copies_them_before_it_starts_a_node(tmp_path: Path) -> None:
    shell = shell_with()
    carry_out(shell.session, msgspec.structs.replace(plan_in(tmp_path), text=with_secret(tmp_path)), None)
    assert [name for way, name, _ in shell.programs.scripts if way == "10.0.0.2"][-3:] == ["secret", "join", "service"]


def test_a_secret_that_a_node_has_is_replaced_only_on_request(tmp_path: Path) -> None:
    runner, folder, odd = Login(tmp_path).runner, str(tmp_path / "etc/secrets"), "it's $(odd) \\n"
    assert send_secrets(runner, "node2", folder, {"a": "own"}, replaces=False) == ["a"]
    assert send_secrets(runner, "node2", folder, {"a": "new", "b": odd}, replaces=False) == ["b"]
    assert secrets_in(folder) == {"a": "own", "b": odd}
    assert send_secrets(runner, "node2", folder, {"a": "new", "b": odd}, replaces=True) == ["a"]
    assert [(tmp_path / name).stat().st_mode & 0o777 for name in ("etc", "etc/secrets")] == [0o755, 0o700]


def test_join_names_those_that_are_missing_and_the_token_holds_none(tmp_path: Path) -> None:
    (tmp_path / "hashelld.toml").write_text(with_secret(tmp_path))
    (tmp_path / "cluster.key").write_text(config_files.new_key())
    token = Shell().run(f"cluster token --dir {tmp_path}").text
    body = urlsafe_b64decode(token.removeprefix(config_files.TOKEN_PREFIX) + "==")
    assert b"sesame" not in body
    assert msgspec.json.decode(body, type=OlderToken).key == (tmp_path / "cluster.key").read_text()
    line = f"cluster join {token} --own node2 --dir {tmp_path}/new"
    assert Shell().run(line).warnings == ()
    (tmp_path / "secrets/power").unlink()
    said = Shell().run(line)
    assert said.data["missing_secrets"] == ["power"]
    assert said.warnings[0].endswith(f"hashell cluster copy {tmp_path}/secrets/power 10.0.0.2")


def test_an_arbiter_needs_only_those_of_fencing_devices() -> None:
    cib = read_cib(
        "rsc_template ipmi stonith:fence_ipmilan params password=secret:shared\n"
        "primitive power @ipmi params username=secret:own\n"
        "primitive db ocf:test:Dummy params password=secret:db\n"
    )[0]
    assert secrets_of_devices(cib) == {"shared", "own"}
