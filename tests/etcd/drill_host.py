"""A directory in place of a host that runs drills, with stand-ins for restic, systemd and etcd."""

import json
import subprocess
from datetime import timedelta
from pathlib import Path

from tests.etcd.backup_host import Host, stored

RESTIC = """#!/bin/bash
cd "${0%/*}/store"
echo "$*" >>calls
case " $* " in
  *" dump "*"/etcd.db ") cat etcd.db && { [[ ! -e broken ]] || { cat broken >&2; exit 1; }; } ;;
  *" dump "*) cat "$(basename "${@: -1}")" ;;
  *" snapshots "*) cat snapshots ;;
  *" backup "*) cat >drill.json ;;
esac
"""
SYSTEMD_RUN = """#!/bin/bash
cd "${0%/*}/.."
while [[ "$1" == -* ]]; do echo "$1" >>options; shift; done
echo "$1" >program
export PATH=$PWD/current/bin:$PATH
cd scratch
rm -rf ./*
exec timeout 60 "$@"
"""
# Needs root. With the module ipip, as for Calico, the kernel puts an interface tunl0 into every namespace.
NEW_NETWORK = """unshare --net bash -c 'ip link set lo up && ip link add tunl0 type veth && exec "$@"' sandbox"""
SYSTEMCTL = """#!/bin/bash
echo "$*" >>"$0.log"
[[ "$*" != *Result* ]] || cat "$0.result"
[[ "$1" != show || ! -e "$0.$3" ]] || cat "$0.$3"
"""
ETCDCTL = """#!/bin/bash
case "$*" in
  *hashkv*--rev=60*) echo '[{"HashKV":{"header":{"revision":70},"hash":12,"compact_revision":5,"hash_revision":60}}]' ;;
  *count-only*--rev=60*) echo '"Count" : 3' ;;
esac
"""
RECORD = {"cluster": "prod", "revision": 60, "hashkv": 12, "compact_revision": 5, "count": 3}


class Drilled(Host):
    """A host with one backup in the store."""

    def __init__(self, path: Path) -> None:
        super().__init__(path)
        (path / "path/sleep").unlink()
        (path / "scratch").mkdir()
        (path / "path/systemctl.result").write_text("exit-code\n")
        self.program(path / "backup/restic", RESTIC)
        self.program(path / "path/systemd-run", SYSTEMD_RUN)
        self.program(path / "path/systemctl", SYSTEMCTL)
        self.program(self.bin / "readlink", "#!/bin/bash\necho 'net:[1]'\n")  # only root gets another network
        self.program(self.bin / "etcd", "#!/bin/bash\nexec /usr/bin/sleep 60\n")
        self.program(self.bin / "etcdctl", ETCDCTL)
        self.program(self.bin / "etcdutl", "#!/bin/bash\n")
        self.backup()
        (self.store / "etcd.db").write_text("snapshot")
        self.record()

    def backup(self, **values: object) -> None:
        backup = stored(1, timedelta(hours=1))
        self.has(backup | {"tags": [*(f"{name}={value}" for name, value in values.items()), *backup["tags"]]})

    def record(self, **values: object) -> None:
        (self.store / "record.json").write_text(json.dumps(RECORD | values))

    def drill(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        variables = {"PATH": f"{self.root}/path:/usr/bin:/bin", "ETCD_ROOT": str(self.root)}
        variables |= {"ETCD_MAINTENANCE_LOCK": f"{self.root}/lock", "ETCD_HELD": f"{self.root}/held"}
        variables["ETCD_DRILL_SCRATCH"] = f"{self.root}/scratch"
        return subprocess.run([self.programs / "drill", *arguments], env=variables, capture_output=True, text=True)
