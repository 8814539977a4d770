"""What `install` gets for the backups of a member."""

import base64
import re
from typing import Any

import pytest

from etcd_cluster.components.bridge.operation_input import preflight_input
from etcd_cluster.components.common import output_formats as outputs
from etcd_cluster.components.members.backup import is_store_known, plain_files, secret_files
from etcd_cluster.components.remote.shell_input import readable_input, shell_input
from etcd_cluster.config.parse import parse
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.config.values import configured_values
from etcd_cluster.environments.edits import find_edits
from etcd_cluster.review.changes import Changes
from tests.components.stacks import RELEASE, RESTIC, S3, STORED_KEY, existing, host_key, own_program
from tests.config.edits import PLAIN
from tests.helpers.program import OUTPUTS, Program, run

KEY = "-----BEGIN OPENSSH PRIVATE KEY-----\nabc\n-----END OPENSSH PRIVATE KEY-----\n"
CONFIG = {"name": "c", "release": RELEASE, "members": existing("m1", "m2", "m3")}
PASSWORD = outputs.backup_password(OUTPUTS["tls:index/privateKey:PrivateKey"]["private_key_pem"])


def spec(**backup: Any) -> ClusterSpec:
    return parse(CONFIG | {"backup": {"restic": RESTIC, **backup}}, secrets={"backup"})


def plain(of: ClusterSpec, member: int = 0) -> dict[str, str]:
    assert of.backup is not None
    return {name: file.content for name, file in plain_files(of, of.backup, of.etcd_members[member]).items()}


@pytest.fixture(scope="module")
def installed(tmp_path_factory: pytest.TempPathFactory) -> Program:
    """The resources of a stack with backups on an S3 server."""
    config = CONFIG | {"backup": S3, "ssh": STORED_KEY}
    return run(
        {}, program=own_program(tmp_path_factory.mktemp("own"), f"EtcdCluster(probe=False, **{config!r}).export()")
    )


@pytest.mark.slow
def test_secrets_are_only_on_standard_input(installed: Program) -> None:
    inputs = installed["c-m1-install"].inputs
    stdin = inputs.pop("stdin")["value"]
    [secrets] = [line for line in stdin.splitlines() if len(line) > 200 and re.fullmatch("[A-Za-z0-9+/=]+", line)]
    bundle = base64.b64decode(secrets).decode()
    assert f"==> password 0600\n{PASSWORD}\n" in bundle
    assert "aws_access_key_id = ID\naws_secret_access_key = SE:CRET\n" in bundle
    assert not [word for word in (PASSWORD, "SE:CRET", "t0ken") if word in str(inputs)]
    arguments = readable_input(stdin).partition("\n")[0]
    assert re.search("s3:https://s3.example.org:9000/backups.* /opt/etcd/settings/", arguments)


@pytest.mark.slow
def test_a_stack_without_backups_gets_only_the_script_that_removes_them(on_hosts: Program, installed: Program) -> None:
    without, with_backup = (one["c-m1-install"].inputs for one in (on_hosts, installed))
    assert (without["logging"], with_backup["logging"]) == ("none", "stderr")
    assert "bin/backup" not in readable_input(without["stdin"]["value"])
    assert not [name for name in on_hosts if "restic" in name]


def test_the_hosts_of_a_rehearsal_only_read_the_store() -> None:
    assert "READ_ONLY=yes\n" in plain(spec(store="/srv/backups", read_only=True), 0)["settings"]


def test_one_member_creates_the_repository() -> None:
    settings = [plain(spec(store="/srv/backups"), member)["settings"] for member in range(3)]
    assert [text.splitlines()[-2] for text in settings] == ["TURN=0", "TURN=1", "TURN=2"]
    assert settings[1].splitlines()[-1] == "EARLIER=192.0.2.21/2379"
    assert settings[1].splitlines()[:-2] == [
        "CLUSTER=c",
        "MEMBER=m2",
        "ENDPOINT=https://127.0.0.1:2379",
        "EVERY=21600",
        "KEEP_LAST=12",
        "KEEP_WITHIN=720h",
    ]


@pytest.mark.parametrize(
    ("store", "repository", "known"),
    [
        ("sftp:b@store.example.org:/srv", "sftp://b@store.example.org//srv", "store.example.org"),
        ("sftp:b@192.0.2.9:2222:/srv", "sftp://b@192.0.2.9:2222//srv", "[192.0.2.9]:2222"),
        ("sftp:b@[2001:db8::9]:/srv", "sftp://b@[2001:db8::9]//srv", "2001:db8::9"),
    ],
)
def test_an_sftp_store_is_written_as_restic_and_ssh_read_it(store: str, repository: str, known: str) -> None:
    one = spec(store=store, credentials=KEY, host_key=host_key(9))
    files = plain(one)
    assert (files["repository"], files["known_hosts"]) == (f"{repository}\n", f"{known} {host_key(9)}\n")
    assert one.backup is not None
    assert secret_files(one.backup, "p")["credentials"].content == KEY


def test_a_login_to_an_s3_server_can_have_any_character() -> None:
    one = spec(**S3 | {"credentials": "ID:a#b;c"}).backup
    assert one is not None
    assert "aws_secret_access_key = `a#b;c`\n" in secret_files(one, "p")["credentials"].content


def test_the_password_depends_only_on_the_key_of_the_stack() -> None:
    # Another one would lock every stack out of its backups.
    assert outputs.backup_password("key\n") == "5bebe8148d05f0100b024d68cc9d55c63f6bb3f3bc29ada559507939d2495996"


@pytest.mark.parametrize(
    ("store", "repository"),
    [
        ("s3:https://s3.example.org/b/a#1?2%41", "s3:https://s3.example.org/b/a%231%3F2%2541"),
        ("/srv/a#1?2%41", "/srv/a#1?2%41"),
    ],
)
def test_each_character_of_a_path_reaches_restic(store: str, repository: str) -> None:
    files = plain(spec(store=store, credentials="ID:SECRET" if store.startswith("s3") else None))
    assert files["repository"] == f"{repository}\n"
    assert files.get("former_repository") == (None if store == repository else f"{store}\n")


def test_the_preflight_gets_the_programs_that_only_backups_need() -> None:
    pulled = {"url": "https://example.org/restic.bz2?token=a.b", "sha256": "a" * 64}
    sftp = {"store": "sftp:user@192.0.2.9:/backups", "host_key": host_key(9), "credentials": KEY}
    assert preflight_input(spec(restic=pulled, **sftp)).programs == ["curl", "bzip2", "ssh"]
    assert preflight_input(spec(store="/srv/backups", restic=pulled | {"delivery": "push"})).programs is None


def test_a_store_is_known_only_if_the_last_finished_run_had_it() -> None:
    def is_known(previous: str, **keys: object) -> bool:
        before, after = (
            configured_values(parse(PLAIN | {"backup": S3 | {"store": one}}, secrets={"backup"}))
            for one in (previous, S3["store"])
        )
        return is_store_known(Changes(values=after, edits=find_edits(before, after), **keys))

    assert is_known(S3["store"])
    assert not is_known(f"{S3['store']}/other")
    assert not is_known(S3["store"], is_first_run=True)
    assert not is_known(S3["store"], is_whole=False)


def test_a_store_that_has_become_known_installs_nothing_again() -> None:
    first = shell_input("KNOWN_STORE=''\ntrue\n", "")
    assert shell_input("KNOWN_STORE=yes\ntrue\n", "", first) == first
