"""Stacks have recorded `python -m operations` for a checkout. People run `etcd-cluster`."""

import sys

from etcd_cluster.operations.__main__ import main

sys.exit(main())
