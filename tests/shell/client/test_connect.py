"""Which back end a command gets."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.client.connect import choose, connect
from hashell.errors import Usage
from hashell.settings import SOCKET_DEFAULT


PACEMAKER = {"HASHELL_CLUSTER": "pacemaker", "HASHELL_SOCKET": "/s"}


@pytest.mark.parametrize(
    ("environment", "options", "identity", "software"),
    [
        (PACEMAKER, {"cib": "/no/cib.xml"}, "/no/cib.xml", ""),
        (PACEMAKER, {"socket": "pacemaker"}, "pacemaker", "hashelld"),
        (PACEMAKER, {"cluster": "hashelld"}, "/s", "hashelld"),
        (PACEMAKER, {}, "pacemaker", "Pacemaker"),
        ({"HASHELL_SOCKET": "/s"}, {"cluster": "pacemaker"}, "pacemaker", "Pacemaker"),
        ({"HASHELL_SOCKET": "/s"}, {}, "/s", "hashelld"),
        ({"HASHELL_CLUSTER": "hashelld"}, {}, SOCKET_DEFAULT, "hashelld"),
    ],
)
def test_options_come_before_the_environment(environment, options, identity, software):
    back_end = choose(environment, **options)
    assert (back_end.identity, connect(back_end).software) == (identity, software)


@pytest.mark.parametrize("cluster", ["auto", "", "corosync"])
def test_an_unknown_kind_of_cluster_is_refused(cluster: str):
    with pytest.raises(Usage, match="--cluster is hashelld or pacemaker"):
        choose({}, cluster=cluster)


def test_a_file_is_the_same_under_each_of_its_names(tmp_path: Path):
    (tmp_path / "link").symlink_to("cib.xml")
    assert choose({}, cib=f"{tmp_path}/link").identity == choose({}, cib=f"{tmp_path}/cib.xml").identity
