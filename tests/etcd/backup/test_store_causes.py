"""Each way in which a backup store fails is named with its fix. Any other error is quoted, and no cause is guessed."""

import shutil
import socket
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from etcd_cluster.advice.fixes import fix_text
from etcd_cluster.state.backups.store_causes import CAUSES, cause_named_in, causes_table, split_advice
from tests.etcd.backup_host import Host
from tests.etcd.drill_host import Drilled
from tests.etcd.real_store import RESTICS, RealStore, data, flip_a_bit_at
from tests.helpers.released import V0_8_0, checkout

KNOWN = {cause.name: cause for cause in CAUSES}
OPEN = "Fatal: unable to open config file: {}\nIs there a repository at the following location?\ns3:https://s.example/b"
GET = OPEN.format('Stat: Get "https://s.example/b/?location=": {}')
SSH = "subprocess ssh: {}\r\nFatal: unable to open repository: unable to start the sftp session, error: EOF"
RETRIED = (  # by restic 0.18, until its time is over
    "Stat(<config/>) returned error, retrying after 1.4s: Stat: {}\n"
    "\x1b[2Ksignal interrupt received, cleaning up\nFatal: unable to open config file: context canceled"
)
TRACE = (  # of restic 0.14
    "{}\ngithub.com/restic/restic/internal/backend/local.(*Local).Save\n\tlocal/local.go:147\n"
    "runtime.goexit\n\truntime/asm_amd64.s:1594\nunable to create lock in backend"
)
LOCKED = (
    "unable to create lock in backend: repository is already locked exclusively by PID 7 on m2 by root (UID 0, GID 0)\n"
    "lock was created at 2026-12-23 10:00:00 (1m ago)\nstorage ID 4f0c21ab\n"
    "the `unlock` command can be used to remove stale locks"
)
POST_QUANTUM = (  # of OpenSSH 10.1
    "\nsubprocess ssh: ** WARNING: connection is not using a post-quantum key exchange algorithm.\r"
    "\nsubprocess ssh: ** The server may need to be upgraded. See https://openssh.com/pq.html\r"
)
ANSWERS = [
    ("password", "Fatal: wrong password or no key found"),
    ("no_bucket", RETRIED.format("The specified bucket does not exist")),
    ("no_repository", OPEN.format("Stat: The specified key does not exist.")),
    ("no_repository", OPEN.format("Lstat: file does not exist")),
    ("damaged_config", TRACE.format("config file has zero size, invalid repository?")),
    ("damaged", "Fatal: ciphertext verification failed"),
    ("host_key", SSH.format("Host key verification failed.")),
    ("no_repository", OPEN.format("Lstat: file does not exist") + POST_QUANTUM),
    ("no_sftp", SSH.format("subsystem request failed on channel 0")),
    ("proxy_login", GET.format("Proxy Authentication Required")),
    ("proxy", GET.format("proxyconnect tcp: dial tcp 192.0.2.1:3128: connect: connection refused")),
    ("region", OPEN.format("The authorization header is malformed; the region 'a' is wrong; expecting 'b'")),
    ("clock", RETRIED.format("The difference between the request time and the current time is too large.")),
    ("login", OPEN.format("Stat: The AWS Access Key Id you provided does not exist in our records.")),
    ("login", SSH.format("b@s.example: Permission denied (publickey).")),
    ("no_delete", "Remove(<lock/5f3c1b7a90>) failed: client.RemoveObject: Access Denied."),
    ("denied", OPEN.format("Stat: Access Denied.")),
    (
        "unknown_authority",
        RETRIED.format("tls: failed to verify certificate: x509: certificate signed by unknown authority"),
    ),
    ("certificate_dates", GET.format("x509: certificate has expired or is not yet valid: current time 2 is after 1")),
    ("certificate_name", GET.format("x509: certificate is valid for a.example, not s.example")),
    ("no_tls", GET.format("tls: first record does not look like a TLS handshake")),
    ("name", GET.format("dial tcp: lookup s.example on 192.0.2.1:53: read udp: read: connection refused")),
    ("name", SSH.format("ssh: Could not resolve hostname s.example: Temporary failure in name resolution")),
    ("refused", SSH.format("ssh: connect to host s.example port 22: Connection refused")),
    ("unreachable", GET.format("dial tcp 192.0.2.1:443: connect: no route to host")),
    ("unreachable", RETRIED.format("net/http: TLS handshake timeout")),
    ("stale_mount", OPEN.format("stat /mnt/b/config: stale file handle")),
    ("host_full", "Fatal: unable to save snapshot: write /tmp/restic-temp-pack-1: no space left on device"),
    ("full", TRACE.format(f"write /mnt/{'long/' * 60}locks/f8-tmp-7: no space left on device")),
    ("full", '{"message_type":"exit_error","code":1,"message":"unable to create lock: sftp: no space left on device"}'),
    ("sftp_failure", RETRIED.format('Write: sftp: "Failure" (SSH_FX_FAILURE)')),
    ("read_only", RETRIED.format("open /mnt/b/locks/9e-tmp-2: read-only file system")),
    ("permission", OPEN.format("Lstat /b/config: permission denied")),
    ("disk_error", OPEN.format("stat /mnt/b/config: input/output error")),
    ("locked", LOCKED),
    ("damaged_lock", "invalid lock file: LoadRaw(<lock/aaaaaaaaaa>): invalid data returned"),
]


@pytest.fixture
def host(tmp_path: Path) -> Host:
    return Host(tmp_path)


def cause_of(done: subprocess.CompletedProcess[str]) -> str:
    """The name of the cause, which the program has printed in one line with its fix."""
    [line] = done.stderr.splitlines()
    cause = cause_named_in(line)
    assert done.returncode
    assert cause, line
    assert line.endswith(f". {cause.advice}")
    return cause.name


def test_every_cause_has_an_example() -> None:
    assert {name for name, _ in ANSWERS} | {"unmounted"} == set(KNOWN)


@pytest.mark.slow
@pytest.mark.parametrize(("name", "answer"), ANSWERS, ids=[name for name, _ in ANSWERS])
def test_a_known_cause_is_named_with_its_fix(host: Host, name: str, answer: str) -> None:
    (host.store / "error").write_text(f"{answer}\n")
    done = host.run("list")
    assert cause_of(done) == name
    problem, fix = split_advice(done.stderr)
    assert fix == KNOWN[name].fix
    assert KNOWN[name].advice not in problem


def test_the_advice_of_a_host_names_its_stack(host: Host) -> None:
    host.settings(STACK="acme/production")
    (host.store / "error").write_text("Fatal: wrong password or no key found\n")
    report = host.run("list").stderr
    assert report.count("'pulumi up --stack acme/production'") == report.count("pulumi") == 3
    problem, fix = split_advice(report)
    assert ("pulumi" in problem, fix) == (False, KNOWN["password"].fix)


@pytest.mark.parametrize("earlier", [False, True])
def test_the_advice_names_cleanup_jobs_once_even_if_the_host_has_an_earlier_release(host: Host, earlier: bool) -> None:
    (host.root / "backup/bin/causes").write_text(
        causes_table().replace("a cleanup job", "x") if earlier else causes_table()
    )
    (host.store / "error").write_text("Fatal: wrong password or no key found\n")
    problem, fix = split_advice(host.run("list").stderr)
    assert "a cleanup job" in fix_text(fix)
    assert "recovery page" not in problem


def test_an_unknown_error_is_quoted_by_all_programs_also_if_restic_has_used_up_its_time(host: Host) -> None:
    host.program(host.root / "backup/restic", f"#!/bin/bash\necho '{RETRIED.format('Please wait')}' >&2\nexit 124\n")
    quoted = "the backup store cannot be used: Stat: Please wait"
    for program in ("list", "check", "backup", "drill", "repair", "unlock"):
        assert host.run(program).stderr == f"{quoted}\n"
    assert host.state()["backup"]["reason"] == quoted


def test_a_store_is_called_silent_only_if_restic_has_no_error(host: Host) -> None:
    host.program(host.root / "backup/restic", "#!/bin/bash\nexit 124\n")
    assert host.run("list").stderr.startswith("the backup store does not answer: no answer within 20 s. Make the")


def test_ssh_is_asked_if_restic_has_lost_its_error(host: Host) -> None:
    (host.root / "backup/repository").write_text("sftp://b@s.example//b")
    (host.store / "error").write_text(SSH.format("@@@@@@@@"))
    host.program(host.root / "path/ssh", "#!/bin/bash\necho 'Host key verification failed.' >&2\nexit 255\n")
    assert cause_of(host.run("list")) == "host_key"


@pytest.mark.slow
def test_an_unknown_error_of_an_upload_is_not_called_a_full_store(host: Host) -> None:
    (host.store / "full").write_text("Fatal: unable to save snapshot: Please wait")
    assert host.run("backup").stderr.endswith("did not take the backup: unable to save snapshot: Please wait\n")


def test_no_old_backup_is_removed_for_a_cause_that_this_cannot_end(host: Host) -> None:
    (host.store / "full").write_text(OPEN.format("Access Denied."))
    assert cause_of(host.run("backup")) == "denied"
    assert not host.calls("prune")


def fails_at(host: Host, condition: str, answer: str) -> None:
    """Lets restic print this answer if the condition holds for its arguments."""
    restic = host.root / "backup/restic"
    first, _, rest = restic.read_text().partition("\n")
    restic.write_text(f"{first}\n[[ ! ({condition}) ]] || {{ echo '{answer}' >&2; exit 1; }}\n{rest}")


@pytest.mark.parametrize("program", ["check", "backup"])
def test_a_read_only_store_is_named_before_an_upload(host: Host, program: str) -> None:
    fails_at(host, '"$*" == "cat config"', dict(ANSWERS)["read_only"])
    assert cause_of(host.run(program)) == "read_only"
    assert not host.calls("backup")


def test_a_rule_that_expires_files_is_named_before_any_new_path() -> None:
    for name in ("no_repository", "password"):  # it has deleted `config`, or keys/
        advice = KNOWN[name].advice
        assert advice.index("remove that rule") < advice.index("a new path")


@pytest.mark.slow
@pytest.mark.parametrize("command", ["unlock", "prune"])
def test_a_store_that_forbids_deleting_takes_the_backup_and_is_named(host: Host, command: str) -> None:
    refusal = "Remove(<lock/5f3c1b7a90>) returned error, retrying after 552.3ms: permission denied"
    restic = host.root / "backup/restic"
    host.program(restic, f"{restic.read_text()}[[ $1 != {command} ]] || echo '{refusal}' >&2\n")
    assert host.run("backup", "now").returncode == 0
    assert cause_named_in(host.state()["backup"]["reason"]) == KNOWN["no_delete"]


@pytest.mark.parametrize("locks", ["", "5f3c1b7a90ff"])
def test_a_lock_that_sftp_calls_missing_is_a_refusal_only_if_it_stays(host: Host, locks: str) -> None:
    error = "Remove(<lock/5f3c1b7a90>) failed: Remove /b/locks/5f3c1b7a90ff: file does not exist"
    answers = f"case $* in 'cat config') echo '{error}' ;; *'list locks') echo {locks} ;; esac"
    host.program(host.root / "backup/restic", f"#!/bin/bash\n{answers}\n")
    done = host.run("check")
    assert (done.returncode, "forbids deleting" in done.stderr) == (0, bool(locks))


def test_a_new_repository_in_a_bucket_gets_a_warning_about_lifecycle_rules(host: Host) -> None:
    host.settings(TURN="0")
    assert "lifecycle" not in host.run("check").stderr
    (host.store / "config").unlink()
    assert "warning: make sure that no lifecycle rule" in host.run("check").stderr


def test_the_error_of_a_list_that_cannot_be_read_is_recorded(host: Host) -> None:
    fails_at(host, '"$*" == *snapshots*', "Fatal: Please wait")
    host.run("backup")
    assert host.state()["backup"]["reason"].endswith("its list of backups cannot be read: Please wait")


def test_a_store_that_goes_away_during_a_drill_needs_no_repair(tmp_path: Path) -> None:
    host = Drilled(tmp_path)
    fails_at(host, f'"$*" == *dump* || "$(cat {host.store}/calls)" == *snapshots*', "connect: no route to host")
    (host.store / "calls").touch()
    assert cause_of(host.drill()) == "unreachable"


def _closed_port(host: RealStore) -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        (host.root / "backup/repository").write_text(f"sftp://b@127.0.0.1:{server.getsockname()[1]}//b")
    (host.root / "backup/credentials").chmod(0o600)


def _unmount(host: RealStore) -> None:
    shutil.rmtree(host.place)
    host.program(host.root / "path/findmnt", "#!/bin/bash\necho /\n")


@pytest.mark.engine
@pytest.mark.parametrize("version", RESTICS)
def test_the_errors_of_the_real_restic_are_understood(tmp_path: Path, version: str) -> None:
    host = RealStore(tmp_path, version)
    faults: list[tuple[str, Callable[[RealStore], object]]] = [  # restic finds each one before those above it
        ("damaged_config", lambda host: flip_a_bit_at(host.place / "config", 50)),
        ("password", lambda host: (host.root / "backup/password").write_text("another")),
        ("unmounted", _unmount),
        ("refused", _closed_port),
    ]
    for name, fault in faults:
        fault(host)
        assert cause_of(host.run("list")) == name


@pytest.mark.engine
def test_a_backup_works_again_after_the_advice_for_a_damaged_lock(tmp_path: Path) -> None:
    host = RealStore(tmp_path, "0.18")
    (host.place / "locks" / ("a" * 64)).write_bytes(b"x" * 155)
    assert host.run("unlock").stdout == "the backup store has no locks\n"
    assert host.has_whole(host.back_up(data(1, 1)), data(1, 1))


@pytest.mark.slow
def test_each_error_that_a_host_of_the_last_release_prints_gets_its_fix(tmp_path: Path) -> None:
    """The sentences are a stored format: hosts and their records have no other name for a cause."""
    program = "from etcd_cluster.state.backups.store_causes import *; print(causes_table(is_bucket=True), end='')"
    table = subprocess.check_output([sys.executable, "-c", program], cwd=checkout(tmp_path, V0_8_0), text=True)
    assert table
    for name, _, problem, advice in (line.split("\t") for line in table.splitlines()):
        assert split_advice(f"{problem}: an error. {advice}") == (f"{problem}: an error", KNOWN[name].fix)
