"""A store of S3 on a machine of the lab."""

import shutil

from tests.engine.conftest import Machines, lab
from tests.engine.helpers.stack import PROJECT

SERVE = """
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=store \
  -addext subjectAltName=IP:{address} -keyout /root/store.key -out /root/store.crt 2>&1
systemd-run --quiet /srv/shared/s3 :9000 backups /root/store.crt /root/store.key
"""


def start_s3(machines: Machines, name: str, address: str) -> dict[str, str]:
    """Returns the keys of `backup` that lead to it."""
    shutil.copy(lab("s3/build").strip(), PROJECT / ".lab/machines" / machines.name / "shared/s3")
    machines.run(name, SERVE.format(address=address))
    return {"store": f"s3:https://{address}:9000/backups", "ca": machines.run(name, "cat /root/store.crt")}
