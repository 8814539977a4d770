"""`status` while the CAs are being rotated."""

import base64
import json

from etcd_cluster.cli.status.table import status_table, wide_table
from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.inspection import parse_inspection
from etcd_cluster.state.authorities import Rotation
from etcd_cluster.workflows.status.model import build_status
from tests.helpers.forged import of_company, stranger
from tests.helpers.generated_observations import confirmed


def test_status_shows_the_phase_and_when_each_authority_expires() -> None:
    seen, wanted = confirmed()
    bundle = base64.b64encode((stranger().certificate + of_company().certificate).encode()).decode()
    inspected = parse_inspection(f"certificate peer-ca {bundle}\ncertificate server {bundle}\n")
    assert list(inspected.certificates) == ["peer-ca", "peer-ca-company", "server"]
    wanted = copy_with(wanted, renewal=Rotation(generation=2, phase="sign"))
    [line] = [
        one
        for one in wide_table(build_status(copy_with(seen, inspections={"m1": inspected}), wanted)).splitlines()
        if "CAs" in one
    ]
    day = (inspected.certificates["peer-ca"]).date().isoformat()
    phase = "the CAs are being rotated: generation 2, phase 'sign'"
    assert line == f"{phase}, peer-ca until {day}, peer-ca-company until {day}"


def test_status_is_the_same_as_before_without_a_renewal() -> None:
    status = build_status(confirmed()[0], confirmed()[1])
    assert "CAs" not in status_table(status)
    assert "renewal" not in json.loads(status.model_dump_json(by_alias=True))
