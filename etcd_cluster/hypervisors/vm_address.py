"""The address that a VM reserves in its libvirt network, as the Pulumi program records it."""

import json
from typing import NamedTuple


class VmAddress(NamedTuple):
    """The input and the output of the command. Stacks record these field names."""

    uri: str
    network: str | None  # None: the VM is on a bridge
    prefix: str
    member: str
    address: str
    mac: str

    def as_json(self) -> str:
        """Return the fields as a single line of JSON."""
        return json.dumps(self._asdict(), sort_keys=True)
