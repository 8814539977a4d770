"""With this folder in PYTHONPATH, each command appends its steps to the file $STEPS_FILE (see steps.py)."""

import os
import runpy
import sys
from pathlib import Path

if {"converge", "join", "leave", "restore", "free-space"} & {*sys.orig_argv}:
    from etcd_cluster.apply import reconcile

    steps = runpy.run_path(str(Path(__file__).parents[1] / "steps.py"))  # commands cannot import `tests`
    reconcile.apply_step = steps["recording_to"](Path(os.environ["STEPS_FILE"]))
