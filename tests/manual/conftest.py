"""The agents whose meta-data the examples are compared with."""

from __future__ import annotations

import pytest

from hashell.client.agents import InstalledAgents, Places


@pytest.fixture(scope="package")
def agents(tmp_path_factory: pytest.TempPathFactory) -> InstalledAgents:
    """Only hashell's own agents, whatever the machine has installed."""
    empty = tmp_path_factory.mktemp("no-agents")
    return InstalledAgents(Places(ocf_root=empty, fence_agents=empty, external_plugins=empty, stonith=empty / "none"))
