"""The warnings about releases of etcd."""

import pytest

from etcd_cluster.config.parse import parse
from etcd_cluster.config.rules.risks import risk_warnings
from tests.config.fixtures import FakeFiles, base

LIMITED = {"write": ["/app/"]}


@pytest.mark.parametrize(
    ("version", "authentication", "access", "repaired"),
    [
        ("3.5.36", True, LIMITED, ["3.5.37"]),
        ("3.6.14", True, LIMITED, ["3.6.18"]),
        ("3.6.14", True, "all", []),
        ("3.6.14", False, "all", []),
        ("3.6.18", True, LIMITED, []),
        ("3.7.1", True, LIMITED, []),
    ],
)
def test_a_release_that_lets_clients_leave_their_prefixes_is_named_if_a_client_has_some(
    version, authentication, access, repaired
) -> None:
    clients = {"apiserver": {"access": "all"}, "app": {"access": access}}
    keys = base() | {"authentication": authentication, "clients": clients}
    keys["release"]["version"] = version
    warnings = risk_warnings(parse(keys, files=FakeFiles()))
    about_rights = [one for one in warnings if "outside of its prefixes" in one]
    assert [one.partition("Change release to ")[2].split()[0] for one in about_rights] == repaired
