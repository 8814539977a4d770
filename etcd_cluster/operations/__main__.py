"""Supports `python -m etcd_cluster.operations`, which stacks record.

The console script of an installation from before 0.8.0 imports `main` from here.
"""

import sys

from etcd_cluster.cli.main import main

if __name__ == "__main__":
    sys.exit(main())
