"""Every step that stops etcd, moves or deletes data, or deletes a VM or a volume declares its last check.

An earlier process may have seen another host, so the check must be in the process that has the effect.
"""

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from etcd_cluster.shell import library

PROJECT = Path(__file__).parents[1]
PACKAGE = PROJECT / "etcd_cluster"
EFFECT = re.compile(
    r"systemctl (stop|restart|kill|disable --now)[^|&;\n]* etcd(\.service)?(?![-\w])|systemctl reboot"
    r'|\b(rm|mv) [^|&;\n]*(\$ROOT"?/data/|\$member)'
)
FUNCTION = re.compile(r"^(\w+)\(\) (?:[{(] [^#\n].*[})](?: #.*)?$|[{(](?s:.*?)^[})]$)", re.MULTILINE)

# `lock` fails unless this process has held the host's lock since it observed the cluster and planned the step.
PLANNED = "lock"
# The checks that precede the first effect of each script.
SCRIPTS = {
    "abandon_restore": (PLANNED, "restore/begun.json"),
    "adoption_by_hand": ("lock_out_runs", "require_other_members", "require_readable_data"),
    "adoption_give_back": (PLANNED, "$KEPT/stage"),
    "adoption_take_over": (PLANNED, "record_former"),
    "archive_data": (PLANNED,),
    "await_serving": (PLANNED,),
    "begin_abort": (PLANNED, "abort_impossible"),
    "begin_restore": (PLANNED, "restore_not_prepared"),
    "bootstrap": (PLANNED, "require_no_data"),
    "drop_previous": (PLANNED,),
    "fence": (PLANNED,),
    "finish_abort": (PLANNED, "previous_data_not_back"),
    "finish_restore": (PLANNED,),
    "prepare_restore": (PLANNED, "other_restore"),
    "reboot": (PLANNED, "lock_maintenance", "require_no_forced_cluster"),
    "replace_data": (PLANNED, "restore_not_begun", "started_during_restore"),
    "rescue_snapshot": (PLANNED, "etcd_may_serve"),
    "restart": (PLANNED,),
    "return_previous_data": (PLANNED, "abort_not_begun", "started_during_abort"),
    "rollback": (PLANNED, "file_set_deleted"),
    "start": (PLANNED,),
    "start_learner": (PLANNED, "require_no_data"),
    "stop": (PLANNED, "other_peer_url"),
    "switch_file_set": (PLANNED,),
    "uninstall": (PLANNED, "is_of_another_stack", "still_member"),
}
# For each call with such an effect, by its module: the module and the function that make the check, and its name.
CALLS = {
    ("apply/members/removal.py", "remove_member"): ("apply/reconcile.py", "_do_steps", "_plan_with_links"),
    ("hypervisors/domains.py", "virsh destroy"): ("hypervisors/domains.py", "remove_own_domain", "before_stop"),
    ("hypervisors/domains.py", "virsh shutdown"): ("hypervisors/domains.py", "remove_own_domain", "before_stop"),
    ("hypervisors/domains.py", "virsh undefine"): ("hypervisors/domains.py", "remove_own_domain", "has_same_owner"),
    # Pulumi deletes these resources, right after the `delete` of `shutdown` or of the membership.
    ("components/hosts/libvirt/machine.py", "Domain"): ("workflows/members/shutdown.py", "_try_to_stop", "refuse_stop"),
    ("components/hosts/libvirt/machine.py", "Volume"): ("plan/members/leave.py", "plan_leave", "_refuse_last_member"),
}
# These volumes can be created again.
WITHOUT_DATA = {f"components/hosts/libvirt/{name}.py" for name in ("hypervisor", "image", "seed", "uploads")}
# The scripts for which no plan is made, or whose plan is older than the last question, with the check of the caller.
CALLERS = {
    "begin_restore": ("cli/restore/command.py", "_check_and_begin", "refuse_other_participants"),
    "stop": ("workflows/members/shutdown.py", "_try_to_stop", "refuse_stop"),
    "stop, before a removal": ("apply/members/removal.py", "_try_to_stop", "can_stop"),
    "uninstall": ("workflows/members/vacate.py", "uninstall_etcd", "is_host_released"),
}


def lines_until_effect(file: Path) -> list[str] | None:
    """Return the script's top-level lines up to the first with an effect, or None if it has no effect."""
    text = re.sub(r"(?m)(^| )#( .*)?$", "", library.with_parts(file.read_text()))
    bodies = {function[1]: function[0].partition(")")[2] for function in FUNCTION.finditer(text)}
    dangerous: set[str] = set()

    def has_effect(code: str) -> bool:
        return bool(EFFECT.search(code) or dangerous.intersection(re.findall(r"[\w-]+", code)))

    while more := {name for name, body in bodies.items() if has_effect(body)} - dangerous:
        dangerous |= more
    lines = FUNCTION.sub("", text).splitlines()
    return next((lines[: number + 1] for number, line in enumerate(lines) if has_effect(line)), None)


def scripts_with_effects() -> dict[str, list[str]]:
    """Return those of all scripts, timers and installed programs that have an effect."""
    files = [*(PACKAGE / "ssh/scripts").rglob("*.sh"), *(PROJECT / "components/remote/scripts").glob("*.sh")]
    files += [one for one in (PACKAGE / "etcd").rglob("*") if one.is_file() and one.read_bytes().startswith(b"#!")]
    return {file.stem: lines for file in files if (lines := lines_until_effect(file))}


def calls_in(node: ast.AST) -> Iterator[str]:
    for call in (one for one in ast.walk(node) if isinstance(one, ast.Call)):
        name = ast.unparse(call.func)
        verbs = [one.value for one in call.args if isinstance(one, ast.Constant)]
        yield f"virsh {verbs[0]}" if name == "virsh" and verbs else name


def calls_with_effects() -> set[tuple[str, str]]:
    effects = {"libvirt.Domain", "libvirt.Volume", "etcdctl.remove_member"}
    effects |= {f"virsh {verb}" for verb in ("destroy", "undefine", "shutdown", "reset", "vol-delete", "vol-wipe")}
    found = set()
    for root, folder in ((PACKAGE, PACKAGE), (PROJECT, PROJECT / "components")):
        for file in folder.rglob("*.py"):
            calls = effects.intersection(calls_in(ast.parse(file.read_text())))
            found |= {(str(file.relative_to(root)), call.rpartition(".")[2]) for call in calls}
    return {(module, call) for module, call in found if module not in WITHOUT_DATA}


def test_every_script_with_an_effect_has_its_declared_checks_before_that_effect() -> None:
    scripts = scripts_with_effects()

    assert sorted(scripts) == sorted(SCRIPTS)
    for name, checks in SCRIPTS.items():
        text = "\n".join(scripts[name])
        assert [one for one in checks if not re.search(rf"(?<!\w){re.escape(one)}(?!\w)", text)] == [], name


def test_every_call_with_an_effect_declares_a_check() -> None:
    assert sorted(calls_with_effects()) == sorted(CALLS)


@pytest.mark.parametrize(("module", "function", "check"), sorted({*CALLS.values(), *CALLERS.values()}))
def test_a_declared_check_is_called(module: str, function: str, check: str) -> None:
    tree = ast.parse((PACKAGE / module).read_text())
    [definition] = [node for node in tree.body if getattr(node, "name", "") == function]

    assert check in calls_in(definition)
