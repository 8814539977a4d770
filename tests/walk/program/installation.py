"""What the program's `install` script does on a simulated host. It reads the real settings and certificates."""

import re

from cryptography import x509

from etcd_cluster.components.remote.shell_input import readable_input
from tests.walk.etcd import settle
from tests.walk.program.configuration import SNAPSHOT_COUNTS
from tests.walk.stack import GIB
from tests.walk.world import World

SETTINGS = {count: name for name, count in SNAPSHOT_COUNTS.items()}


def install(world: World, name: str, stdin: str) -> None:
    text = readable_input(stdin)
    stores = re.findall(r"(?<= )/opt/etcd/((?:releases|settings)/[\w.+-]+)", text)
    settings = next(store for store in stores if store.startswith("settings/")).removeprefix("settings/")
    credentials, bundle = re.search(r"^([0-9a-f]{16})\n(==> .*)", text, re.MULTILINE | re.DOTALL).groups()
    setup, keep = _value("SETUP_DIGEST=", text), _value("KEEP_LAST=", text)
    quota = int(_value("quota-backend-bytes: ", text)) // GIB
    world.meanings |= {
        settings: f"{SETTINGS[int(_value('snapshot-count: ', text))]}-{quota}",
        credentials: _credentials(world, bundle),
        setup: f"backups-{keep}" if keep else "no-backups",
    }
    machine = world.machines[name]
    machine.installed |= {*stores, f"credentials/{credentials}"}
    machine.has_user, machine.backups, machine.setup, machine.installed_at = True, bool(keep), setup, world.count()
    settle(world)


def _value(start: str, text: str) -> str:
    found = re.search(rf"{start}([0-9a-f]+)", text)
    return found[1] if found else ""


def _credentials(world: World, bundle: str) -> str:
    """Return the CA that has signed the peer certificate, the trusted ones, and what else the walk tells apart."""
    files = re.findall(r"^==> (\S+)\.crt \d+\n([^>]+-\n)", bundle, re.MULTILINE)
    certificates = {name: x509.load_pem_x509_certificates(text.encode()) for name, text in files}
    trusted = {one.subject: _authority(world, one) for one in certificates["peer-ca"]}
    is_revoked = len({one.subject for one in certificates["client-ca"]}) < len(trusted)
    is_root = _common_name(certificates["tools"][0]) == "root"
    signer = trusted[certificates["peer"][0].issuer]
    return f"{signer}-{'+'.join(sorted(trusted.values()))}{'-revoked' * is_revoked}{'-root' * is_root}"


def _authority(world: World, certificate: x509.Certificate) -> str:
    """Return "2g1" for the second private key that a CA of generation 1 has had."""
    generation = _common_name(certificate).rpartition(" ")[2]
    earlier = [key for key in world.meanings if key.startswith(f"CA {generation} ")]
    key = f"CA {generation} {certificate.public_key().public_numbers().x}"
    return world.meanings.setdefault(key, f"{len(earlier) + 1}{generation}")


def _common_name(certificate: x509.Certificate) -> str:
    return certificate.subject.get_attributes_for_oid(x509.NameOID.COMMON_NAME)[0].value
