"""A directory in place of the host of a member, with stand-ins for restic and etcd that log their calls."""

import json
import subprocess
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from etcd_cluster.shell import library
from etcd_cluster.state.backups import store_causes
from tests.helpers.snapshots import snapshot_file

SCRIPTS = Path(__file__).parents[2] / "etcd_cluster/etcd/backup"
INTERVAL = timedelta(hours=10)
ID = 0xBE6B9BAEE98E4A21  # needs all 64 bits
RESTIC = """#!/bin/bash
cd "${0%/*}/store"
{ echo "$*" && env; } >>calls
[[ "$*" != *init ]] || touch config
if [[ -e error ]]; then cat error >&2; exit 1; fi
[[ -e config ]] || { echo "Fatal: unable to open config file: Lstat: file does not exist" >&2; exit 1; }
case " $* " in
  *" backup "*)
    if [[ -e refusal ]]; then cat refusal >&2; mv refusal refused; exit 1; fi
    if [[ -e full ]]; then cat full >&2; exit 1; fi
    if [[ -e stop ]]; then read -r _ _ _ script _ <"/proc/$PPID/stat"; kill "$script"; exit 130; fi
    cp "${@: -1}"/* .
    [[ ! -e loses ]] || rm "$(<loses)"
    echo '{"message_type":"summary","snapshot_id":"0000000900"}'
    ;;
  *" dump "*) cat "$(basename "${@: -1}")" ;;
  *" version "*) echo 'restic 0.18.0 compiled with go1.24.4' ;;
  *" snapshots "*) cat snapshots ;;
esac
"""
ETCDCTL = """#!/bin/bash
cd "${0%/*}"
echo "$*" >>calls
case "$*" in
  *"endpoint status"*) if [[ "$*" == *,* ]]; then cat status.*; else cat status.1; fi ;;
  *"snapshot save"*) cp given "${@: -1}" ;;
  *hashkv*)
    address=${1#*//} hash=12 compacted=5
    [[ ! -e "hash.${address%:*}" ]] || read -r hash compacted <"hash.${address%:*}"
    printf '[{"HashKV":{"header":{"revision":70},"hash":%s,"compact_revision":%s}}]\\n' "$hash" "$compacted"
    ;;
  *"member list"*) echo '{"header":{},"members":[{"ID":1,"name":"m1"}]}' ;;
  *"get backup"*) [[ ! -e no-quorum ]] || { echo 'Error: context deadline exceeded' >&2; exit 1; } ;;
  *) if [[ -e empty ]]; then echo '"Count" : 0'; else echo '"Count" : 3'; fi ;;
esac
"""
WITHOUT_TLS = """#!/bin/bash
for word; do [[ "$word" == --@(cacert|cert|key)=* ]] || words+=("$word"); done
exec {} "${{words[@]}}"
"""


def time(age: timedelta) -> str:
    return f"{datetime.now(UTC) - age:%Y-%m-%dT%H:%M:%SZ}"


def stored(number: int, age: timedelta, revision: int = 50, cluster: int = ID) -> dict[str, Any]:
    """A backup as restic prints it."""
    values = {"time": time(age), "member": "m2", "revision": revision, "size": 9, "version": "3.6.16"}
    tags = [f"{name}={value}" for name, value in {**values, "cluster_id": f"{cluster:x}", "sha256": "5a"}.items()]
    return {"time": "-", "parent": "ff" * 32, "tags": tags, "id": f"{number:08x}" * 8, "short_id": f"{number:08x}"}


class Host:
    """The host of m1. The leader of the cluster is m3."""

    def __init__(self, path: Path) -> None:
        self.root, self.bin, self.store = path, path / "current/bin", path / "backup/store"
        for folder in (self.bin, self.store, path / "current/settings", path / "data", path / "path"):
            folder.mkdir(parents=True)
        self.programs = path / "backup/bin"
        self.programs.mkdir()
        for file in SCRIPTS.iterdir():
            if not file.suffix:
                self.program(self.programs / file.name, library.program_text(file))
        (path / "backup/bin/causes").write_text(store_causes.causes_table())
        self.identity()
        (path / "endpoints").write_text("https://192.0.2.1:2379,https://192.0.2.2:2379,https://192.0.2.3:2379")
        self.program(self.bin / "etcdctl", ETCDCTL)
        self.program(self.bin / "etcdutl", """#!/bin/bash\necho '{"hash":1,"revision":60,"totalKey":3}'\n""")
        self.program(path / "backup/restic", RESTIC)
        self.program(path / "path/sleep", "#!/bin/bash\n")
        (self.bin / "given").write_bytes(snapshot_file())
        for name, text in {
            "repository": "s3:https://s3.example/b",
            "password": "a secret",
            "credentials": "a key",
        }.items():
            (path / "backup" / name).write_text(text)
        self.member(1)
        self.settings()
        self.has()
        (self.store / "config").touch()

    @staticmethod
    def program(path: Path, text: str) -> None:
        path.write_text(text)
        path.chmod(0o755)

    def settings(self, **values: str) -> None:
        known = {"CLUSTER": "prod", "MEMBER": "m1", "ENDPOINT": "https://127.0.0.1:2379", "TURN": "1"}
        known |= {"EVERY": str(int(INTERVAL.total_seconds())), "KEEP_LAST": "12", "KEEP_WITHIN": "720h"}
        (self.root / "backup/settings").write_text(
            "".join(f"{key}={value}\n" for key, value in (known | values).items())
        )

    def member(self, turn: int, size: int = 4096) -> None:
        """Gives the member of this host this turn, of three."""
        for place, number in enumerate([turn, *({1, 2, 3} - {turn})], start=1):
            (self.bin / f"status.{place}").write_text(
                f'"ClusterID" : {ID}\n"MemberID" : {2**64 - 9 + number % 3}\n"Version" : "3.6.16"\n"DBSize" : {size}\n'
                f'"Leader" : {2**64 - 9}\n"IsLearner" : false\n"Errors" : []\n\n'
            )

    def has(self, *backups: dict[str, Any]) -> None:
        (self.store / "snapshots").write_text(json.dumps(backups, separators=(",", ":")) + "\n")

    def identity(self, *previous: int) -> None:
        """The member belongs to the cluster ID. With previous IDs, this cluster was restored."""
        origin = {"former": [f"{one:x}" for one in previous], "sha256": "5a"} if previous else None
        (self.root / "identity.json").write_text(json.dumps({"cluster_id": f"{ID:x}", "origin": origin}))

    def forgotten(self) -> list[int]:
        """The numbers of the backups that restic had to remove."""
        return sorted(int(word, 16) for call in self.calls("forget") for word in call.split()[2:])

    def run(self, name: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        variables = {"PATH": f"{self.root}/path:/usr/bin:/bin", "ETCD_ROOT": str(self.root)}
        variables["ETCD_MAINTENANCE_LOCK"] = str(self.root / "lock")
        return subprocess.run([self.programs / name, *arguments], env=variables, capture_output=True, text=True)

    def calls(self, word: str) -> list[str]:
        """The calls of restic with this word."""
        path = self.store / "calls"
        return [line for line in path.read_text().splitlines() if f" {word} " in f" {line} "] if path.exists() else []

    def state(self) -> Any:
        return json.loads(self.run("state").stdout)
