"""Starts `pulumi up`, and waits for one of its steps, so that a test can stop the run there."""

import re
import subprocess

from tests.engine.helpers.stack import Stack

VERBS = "add|archive|bootstrap|move|promote|remove|restart|start|stop|switch|update|wait until"
STEP = re.compile(rf"\d\.\ds  ((?:{VERBS}) .+?)(?: \(|$)")  # a step in the output of a run


def start_until_new_step(stack: Stack, done: list[str]) -> tuple[subprocess.Popen[str], str | None, str]:
    """Starts `pulumi up` and waits for a step that is not in `done`. Returns the process, this step and the output.

    If there is no such step, the run has ended, and the step is None.
    """
    process, output = stack.start("up", "--yes", "--skip-preview"), ""
    for line in process.stdout or ():
        output += line
        step = STEP.search(line)
        if step and step[1] not in done:
            return process, step[1], output
    process.communicate()
    assert process.returncode == 0, output
    return process, None, output
