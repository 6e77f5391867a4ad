"""`cluster init --ssh` where another node has the cluster already."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.cluster.config_files import Member, with_member
from hashell.cluster.init.run import carry_out
from hashell.errors import Refused
from tests.shell.cluster.frames import fact
from tests.shell.cluster.new_machines import FACTS, as_on_node2, plan_in, shell_with
from tests.shell.memory import Shell


def holding(toml: str, *keys: str, service: str = "active") -> str:
    return (
        fact("service", service)
        + FACTS
        + fact("config", toml)
        + fact("store")
        + "".join(fact("key", key) for key in keys)
    )


def has_joined(shell: Shell) -> bool:
    return "join" in [name for _way, name, _text in shell.programs.scripts]


@pytest.mark.parametrize(("service", "is_forced"), [("active", False), ("active", True), ("inactive", False)])
@pytest.mark.parametrize("has_grown", [False, True])
@pytest.mark.parametrize("has_other_key", [False, True])
def test_a_machine_without_the_key_is_sent_to_replace(
    service: str, is_forced: bool, has_grown: bool, has_other_key: bool, tmp_path: Path
) -> None:
    plan = plan_in(tmp_path)
    toml = with_member(plan.toml, Member("node3", ("10.0.0.3",))) if has_grown else plan.toml
    shell = shell_with(holding(plan.toml, "new") if has_other_key else FACTS, holding(toml, "old", service=service))
    shell.session.options.force, shell.session.options.yes = is_forced, True
    with pytest.raises(Refused, match="such as node2: hashell cluster replace node1"):
        carry_out(shell.session, plan, None)
    assert (list(tmp_path.iterdir()), has_joined(shell)) == ([], False)


def test_a_stopped_cluster_is_given_up_only_with_force_and_consent(tmp_path: Path) -> None:
    shell = shell_with(there=holding(plan_in(tmp_path).toml, "old", service="inactive"))
    shell.session.options.force = True
    with pytest.raises(Refused, match="Replace the key and the file there"):
        carry_out(shell.session, plan_in(tmp_path), None)
    shell.session.options.yes = True
    carry_out(shell.session, plan_in(tmp_path), None)
    assert has_joined(shell)


def test_a_daemon_is_noticed_where_ssh_does_not_reach(tmp_path: Path) -> None:
    with pytest.raises(Refused, match="cluster replace node1"):
        carry_out(shell_with(here=FACTS + fact("listens"), code=255).session, plan_in(tmp_path), None)
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("service", ["active", "inactive"])
def test_a_node_that_has_run_keeps_its_files_also_during_a_change_of_keys(service: str, tmp_path: Path) -> None:
    plan = plan_in(tmp_path)
    carry_out(shell_with().session, plan, None)
    shell = shell_with(holding(plan.toml, "old"), holding(as_on_node2(plan.toml), "old", "new", service=service))
    carry_out(shell.session, plan, None)
    assert not has_joined(shell)
