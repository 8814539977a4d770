"""A checkout gets the client files from the state, and loses nothing by that."""

import json
from dataclasses import replace
from pathlib import Path

import pytest

from etcd_cluster.stack.client_record import CLIENT_RECORD, RECORD_OUTPUT, update_client_files
from etcd_cluster.stack.clusters import RecordedCluster
from etcd_cluster.state.client_hosts.texts import authority_digests
from etcd_cluster.state.recorded import LastRun, RecordedResource
from tests.helpers.desired_states import desired

FIRST, SECOND, FOREIGN = (
    f"-----BEGIN CERTIFICATE-----\n{text}\n-----END CERTIFICATE-----\n" for text in ("AAAA", "BBBB", "CCCC")
)
DESIRED = desired(1)
FOLDER = Path(".clients", DESIRED.stack.rpartition("/")[2])


def record(ca: str, certificate: str, authorities: str = FIRST + SECOND) -> RecordedResource:
    files = {"ca.crt": ca, "client.crt": certificate, "client.key": f"key of {certificate}"}
    text = json.dumps({"clients": {"admin": files}, "authorities": sorted(authority_digests(authorities))})
    return RecordedResource(type=CLIENT_RECORD, outputs={RECORD_OUTPUT: text})


def cluster(*records: RecordedResource) -> RecordedCluster:
    return RecordedCluster(name=DESIRED.cluster, resources=records, last_run=LastRun(cluster_id="c1"))


def certificate_after(recorded: RecordedCluster) -> str | None:
    update_client_files(recorded, DESIRED)
    path = FOLDER / "admin/client.crt"
    return path.read_text() if path.exists() else None


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("Pulumi.yaml").touch()


def test_the_files_are_created_for_their_owner_only_and_follow_a_rotation() -> None:
    assert certificate_after(cluster(record(FIRST, "one"))) == "one"
    assert certificate_after(cluster(record(SECOND, "two"))) == "two"
    assert (FOLDER / "admin/client.key").stat().st_mode & 0o777 == 0o600


def test_the_keys_of_another_stack_with_this_name_stay(capsys: pytest.CaptureFixture[str]) -> None:
    certificate_after(cluster(record(FOREIGN, "lost", FOREIGN)))
    assert certificate_after(cluster(record(FIRST, "one"))) == "lost"
    assert "has a private key of another CA" in capsys.readouterr().err


def test_a_client_for_two_clusters_gets_its_longer_chain_unless_that_is_outdated() -> None:
    assert certificate_after(cluster(record(FIRST, "one and cross", ""), record(FIRST, "one"))) == "one and cross"
    assert certificate_after(cluster(record(SECOND, "two"), record(FIRST, "one and cross", ""))) == "two"


def test_nothing_is_written_without_a_whole_record_a_cluster_or_a_project() -> None:
    whole = cluster(record(FIRST, "one"))
    skipped = RecordedResource(type=CLIENT_RECORD, outputs={RECORD_OUTPUT: "04da6b54-80e4-46f7-96ec-b56ff0331ba9"})
    for recorded in (cluster(), cluster(skipped), replace(whole, last_run=LastRun())):
        assert certificate_after(recorded) is None
    Path("Pulumi.yaml").unlink()
    assert certificate_after(whole) is None
