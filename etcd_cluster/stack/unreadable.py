"""Finds the fix for an error with which Pulumi refuses to read a stack.

tests/toolchain/test_unreadable_stack.py gets these errors from the real Pulumi.
"""

import json
import re
from contextlib import suppress

from etcd_cluster.advice.actions import AGAIN, ByHand, Local, Pulumi
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import Action, fix_option
from etcd_cluster.common.urls import hide_url_secrets
from etcd_cluster.stack.checkpoint import BEING_WRITTEN
from etcd_cluster.stack.passphrase import EXPORT_PASSPHRASE, INCORRECT, MISSING
from etcd_cluster.stack.pulumi_cli import TIMED_OUT, pulumi_failure, run_pulumi


def _repair(text: str) -> ByHand:
    return ByHand(task="repair_stack_access", text=text)


EXPORT = Local(command=EXPORT_PASSPHRASE)
USE_PREVIOUS_STATE = (
    "free up space on the disk with Pulumi's state. In .pulumi/stacks/ of the backend, "
    "replace the stack's incomplete STACK.json with its previous version, STACK.json.bak"
)
# A pattern of Pulumi's error, the reason to print instead if any, and the fix. The first one wins.
KNOWN: tuple[tuple[str, str, Action], ...] = (
    (TIMED_OUT, "", _repair("check your access to Pulumi's backend, or increase limits.step")),
    (MISSING, "its passphrase is not set", EXPORT),
    (INCORRECT, "the passphrase is incorrect", EXPORT),
    ("unable to read PULUMI_CONFIG_PASSPHRASE_FILE", "", EXPORT),
    ("no Pulumi.yaml", "there is no Pulumi.yaml here", _repair("change to the project directory")),
    (
        "no stack named",
        "",
        _repair("name a stack that 'pulumi stack ls' lists"),
    ),
    ("must be set for login|pulumi login|invalid access token", "", Pulumi(arguments=("login",))),
    ("update your version|unsupported checkpoint", "", _repair("install a newer Pulumi CLI")),
    (BEING_WRITTEN, "", _repair("delete the stack's empty .json.attrs file in .pulumi/stacks/")),
    ("checkpoint: .*unexpected end of JSON input", "", _repair(USE_PREVIOUS_STATE)),
    ("secrets manager|decrypt", "", _repair("restore your access to the stack's secrets provider")),
    ("", "", _repair("check the stack's files, and your access to Pulumi's backend")),
)


def unreadable_error(subject: str, printed: str) -> OperationError:
    """Return the error that says why `subject` cannot be read, given what Pulumi has `printed`."""
    _, reason, action = next(known for known in KNOWN if re.search(known[0], printed))
    reason = reason or pulumi_failure(printed).evidence
    fix = [fix_option(action, AGAIN)]
    if "no stack named" in printed and (backend := _printable_backend()):
        reason += f" in the backend {backend}"
        login = Pulumi(arguments=("login", "URL"))
        fix.append(fix_option(login, AGAIN, when="the stack is in the backend at another URL"))
    if "unexpected end of JSON input" in printed:  # a full disk also leaves an empty lock file
        fix.append(
            fix_option(Pulumi(arguments=("cancel",)), when="Pulumi still reports this error")
        )
    return OperationError(f"{subject} cannot be read: {reason}", *fix)


def _printable_backend() -> str:
    """Return the URL of the backend in use without its secrets, or "" if Pulumi reports none."""
    with suppress(ValueError, KeyError):
        return hide_url_secrets(json.loads(run_pulumi("whoami", "--json").stdout)["url"])
    return ""
