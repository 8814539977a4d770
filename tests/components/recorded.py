"""What matters of a resource to a stack that has recorded it."""

import json
from typing import Any

from tests.helpers.program import Program

INPUTS = {
    "command:local:Command": ("create", "update", "delete", "triggers", "stdin"),
    "command:remote:Command": ("triggers",),
    "command:remote:CopyToRemote": ("triggers", "remotePath"),
    "libvirt:index/volume:Volume": ("name", "pool", "size", "format", "baseVolumeId"),
    "libvirt:index/domain:Domain": ("name", "description", "type", "vcpu", "memory", "disks", "consoles"),
    "libvirt:index/cloudInitDisk:CloudInitDisk": ("metaData", "userData", "networkConfig", "pool"),
    "pulumi:index:Stash": ("input",),
    "tls:index/selfSignedCert:SelfSignedCert": ("subject", "validityPeriodHours", "allowedUses"),
    "tls:index/certRequest:CertRequest": ("subject", "dnsNames", "ipAddresses"),
    "tls:index/locallySignedCert:LocallySignedCert": ("validityPeriodHours", "earlyRenewalHours", "allowedUses"),
    "tls:index/privateKey:PrivateKey": ("algorithm", "ecdsaCurve"),
}


def released(program: Program) -> dict[str, dict[str, Any]]:
    """Each resource by its type and name: its parent, and the inputs that matter to a stack that has it."""
    return {
        f"{one.type} {name}": {
            "parent": one.previous_parent,
            **{key: one.inputs[key] for key in INPUTS.get(one.type, ()) if key in one.inputs},
        }
        for name, one in program.items()
    }


def released_by_arguments(program: Program) -> dict[str, dict[str, Any]]:
    """The same, without the key that tells commands not to read the configuration of the stack."""
    return json.loads(json.dumps(released(program)).replace('\\"from_arguments\\": true, ', ""))
