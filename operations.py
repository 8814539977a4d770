"""Supports `python -m operations`, which existing stacks record. Users run `etcd-cluster`."""

import sys

from etcd_cluster.cli.main import main

sys.exit(main())
