import os
import subprocess
from pathlib import Path

import pytest

from etcd_cluster.components.remote.bundle import File, pack
from etcd_cluster.components.remote.commands import root_shell_line, script_text
from etcd_cluster.components.remote.shell_input import shell_input

CREDENTIALS = {"peer.crt": File(content="public\n"), "peer.key": File(content="secret\n", mode="0600")}


def store(bundle: str, destination: Path, stdin: str) -> subprocess.CompletedProcess[str]:
    """Unpacks the bundle at the destination, and standard input into `credentials` in the same directory."""
    credentials = destination.parent / "credentials"
    credentials.mkdir(parents=True, exist_ok=True)
    script = script_text("store.sh", SETTINGS_BUNDLE=bundle, SETUP_DIGEST="ab12")
    script = script.replace("chown ", ": chown ")  # the tests may run without root
    script = script.replace("/opt/etcd/", f"{destination.parent}/")
    argv = ["bash", "-s", "--", str(destination), str(credentials)]
    return subprocess.run(argv, input=shell_input(script, stdin), text=True, capture_output=True)


def unpacked(bundle: str, destination: Path) -> Path:
    done = store(bundle, destination, f"fingerprint\n{pack(CREDENTIALS)}")
    assert done.returncode == 0, done.stderr
    return destination


def test_the_shell_unpacks_the_same_files_that_were_packed(tmp_path: Path) -> None:
    own = {"etcd.yml": File(content='name: "m1"\n\n# ==> not a header\n')}
    common = {
        "guard": File(content="#!/bin/sh\nexit 0\n", mode="0755"),
        "empty": File(content="\n", mode="0600"),
        "check/lib": File(content="one\n"),
        "check/status": File(content="two\n", mode="0755"),
    }
    there, files = unpacked(pack(own | common), tmp_path / "settings"), own | common
    sums = (there / ".sums").read_text()
    assert sorted(line.split()[1] for line in sums.splitlines()) == sorted(files)
    subprocess.run(["sha256sum", "--check", "--quiet", ".sums"], cwd=there, check=True)
    (there / ".sums").unlink()
    found = {str(path.relative_to(there)): path for path in there.rglob("*") if path.is_file()}
    assert {name: path.read_text() for name, path in found.items()} == {n: f.content for n, f in files.items()}
    modes = {name: f"{path.stat().st_mode & 0o7777:04o}" for name, path in found.items()}
    assert modes == {n: f.mode for n, f in files.items()}
    assert (there / "check").stat().st_mode & 0o7777 == 0o755
    assert sorted(path.name for path in tmp_path.iterdir()) == [
        "credentials",
        "installed",
        "installed.digest",
        "settings",
    ]


def test_credentials_get_the_name_from_the_first_line_and_only_their_owner_can_read_keys(tmp_path: Path) -> None:
    unpacked(pack({"a": File(content="one\n")}), tmp_path / "settings")
    there = tmp_path / "credentials" / "fingerprint"
    assert {path.name: path.stat().st_mode & 0o777 for path in there.iterdir() if path.name != ".sums"} == {
        "peer.crt": 0o644,
        "peer.key": 0o600,
    }
    assert (there / "peer.key").read_text() == "secret\n"
    assert there.stat().st_mode & 0o777 == 0o750


def test_a_store_survives_a_power_cut_after_it_was_created(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A test cannot cut the power. It checks which files exist at each call of `sync`."""
    sync, waited = tmp_path / "bin/sync", tmp_path / "waited"
    sync.parent.mkdir()
    sync.write_text(f'#!/bin/sh\n[ "$1" != --version ] || exit 0\necho "$@" : $(ls "$1") >>{waited}\n')
    sync.chmod(0o755)
    monkeypatch.setenv("PATH", f"{sync.parent}:{os.environ['PATH']}")
    unpacked(pack({"a": File(content="one\n")}), tmp_path / "there/settings")
    files, settings, keys, credentials = waited.read_text().splitlines()
    for call, names in ((files, {"a"}), (keys, {"peer.crt", "peer.key"})):
        folder, *synced = call.partition(" : ")[0].split()
        assert "/.incoming." in folder
        assert set(synced) == {f"{folder}/{name}" for name in (".sums", *names)}
    assert settings == f"{tmp_path}/there : credentials settings"
    assert credentials == f"{tmp_path}/there/credentials : fingerprint"


def test_missing_credentials_are_an_error(tmp_path: Path) -> None:
    done = store(pack({"a": File(content="one\n")}), tmp_path / "settings", "")
    assert done.returncode == 1
    assert "the credentials did not arrive" in done.stderr
    assert list((tmp_path / "credentials").iterdir()) == []


def test_an_existing_store_is_not_changed(tmp_path: Path) -> None:
    there = unpacked(pack({"a": File(content="one\n")}), tmp_path / "store")
    unpacked(pack({"a": File(content="two\n")}), tmp_path / "store")
    assert (there / "a").read_text() == "one\n"


@pytest.mark.parametrize(
    ("name", "content"),
    [
        ("a", "no newline"),
        ("../a", "x\n"),
        ("a/../b", "x\n"),
        ("a/b/c", "x\n"),
        (".a", "x\n"),
        ("a b", "x\n"),
        ("a", "x\n==> b 0644\ny\n"),
    ],
)
def test_files_that_the_shell_cannot_unpack_are_an_error(name: str, content: str) -> None:
    with pytest.raises(ValueError, match=r".+"):
        pack({name: File(content=content)})


def test_arguments_and_input_arrive_unchanged(tmp_path: Path) -> None:
    arguments = ["", "a b", "$(touch no)", "it's", "~/x"]
    line, script = (
        root_shell_line("root", arguments),
        shell_input('printf "%s\\n" "$@"; cat # 東京', "what it reads\nitself"),
    )
    home = {"HOME": str(tmp_path)}
    done = subprocess.run(["sh", "-c", line], input=script, capture_output=True, text=True, check=True, env=home)
    assert done.stdout.split("\n") == ["", "a b", "$(touch no)", "it's", f"{tmp_path}/x", "what it reads", "itself"]


def test_only_root_runs_scripts_without_sudo() -> None:
    assert root_shell_line("root", []).startswith("bash ")
    assert root_shell_line("admin", []).startswith("sudo -n bash ")
