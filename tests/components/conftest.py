"""The program with mocks: once with existing hosts, once with VMs."""

import pytest

from tests.components.stacks import RELEASE, STORED_KEY, VIRTUAL, existing, virtual
from tests.helpers.program import Program, run


@pytest.fixture(scope="session")
def on_hosts() -> Program:
    """Three existing hosts, with an SSH key in the stack."""
    return run({"name": "c", "release": RELEASE, "members": existing("m1", "m2", "m3"), "ssh": STORED_KEY})


@pytest.fixture(scope="session")
def on_vms() -> Program:
    """Three VMs."""
    return run(VIRTUAL | {"members": virtual("m1", "m2", "m3")})
