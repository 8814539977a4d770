"""Scripts of commands report faults, and Python has a problem and a fix for each."""

import re
import subprocess
from pathlib import Path
from string import Formatter

import pytest

from etcd_cluster.advice.actions import UP, Again
from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.advice.failure import OUTPUT_LENGTH
from etcd_cluster.advice.faults import FAULT_KINDS, OTHER_SOURCE, Fault, reported_fault
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.shell import library
from etcd_cluster.ssh.script import FOLDER
from etcd_cluster.ssh.session import script_error
from etcd_cluster.workflows.restore import script_errors
from tests.helpers.directory import Place

SCRIPTS = "".join(library.script_text("for_commands", path) for path in sorted(FOLDER.rglob("*.sh")))
CALL = re.compile(r"\bfault \d+ (\w+)(.*)")


def value_names(kind: str) -> frozenset[str]:
    return frozenset(name for _, name, _, _ in Formatter().parse(FAULT_KINDS[kind].problem) if name)


def example(kind: str) -> Fault:
    return Fault(kind, {name: str(3 << 20 + index) for index, name in enumerate(sorted(value_names(kind)))})


def call_line(fault: Fault) -> str:
    return " ".join(["etcd-cluster: fault", fault.kind, *map("=".join, fault.values.items())])


def call(functions: str, fault: Fault) -> subprocess.CompletedProcess[str]:
    values = [f"{name}={value}" for name, value in fault.values.items()]
    argv = ["bash", "-c", f'{functions}\nfault "$@"', "test", "66", fault.kind, *values]
    return subprocess.run(argv, env={"ROOT": "/", "LOCK": "/lock"}, capture_output=True, text=True)


def test_each_fault_has_a_sentence_with_its_values_and_each_sentence_is_used() -> None:
    calls = CALL.findall(SCRIPTS)
    assert len(calls) == len(re.findall(r"(?<!: )\bfault ", SCRIPTS)), "write the code and the kind as they are"
    reported = {(kind, frozenset(re.findall(r' (\w+)="', values))) for kind, values in calls}
    assert reported == {(kind, value_names(kind)) for kind in FAULT_KINDS}


def test_no_script_of_a_command_prints_an_error_of_its_own() -> None:
    lines = set(re.findall(".*>&2.*", SCRIPTS))
    assert sorted(re.search(r"etcd-cluster: (\w+)", line)[1] for line in lines) == ["failed", "fault"]


@pytest.mark.parametrize(
    "value",
    ["", " a  b ", "a\nb\n", "%20 %0A 100%", "a=b c=d", "{path} \\n * & 東\t", "etcd-cluster: fault no_nft\n"],
)
def test_a_value_arrives_as_it_is(value: str) -> None:
    fault = Fault("mount_failed", {"path": value, "output": value})
    done = call(library.script_text("for_commands"), fault)
    assert (done.returncode, done.stdout, reported_fault(done.stderr)) == (66, "", fault)


def error_text(stderr: str) -> str:
    return script_error("m1", "stop", 1, stderr).stderr


def test_other_output_stays_around_the_sentence() -> None:
    stderr = "no line end: etcd-cluster: fault restored_data_deleted path=/a%20b\nrm: busy\n"
    assert error_text(stderr) == "no line end: /a b does not exist any more\nrm: busy"


def test_a_long_value_is_cut_after_the_fault_is_read() -> None:
    assert error_text(f"etcd-cluster: fault etcd_error output={'%20a' * OUTPUT_LENGTH}\n") == " a" * (
        OUTPUT_LENGTH // 2
    )


@pytest.mark.parametrize("stderr", ["etcd-cluster: fault no_nft_here path=/a", "it failed. Run 'pulumi up'"])
def test_an_unknown_kind_and_other_output_are_quoted_and_get_no_fix(stderr: str) -> None:
    assert (error_text(stderr), reported_fault(stderr)) == (stderr, None)
    error = ScriptError("m1", "stop", 1, stderr)
    assert script_errors.with_fix(error, ()) is error


@pytest.mark.parametrize("kind", FAULT_KINDS)
def test_a_fix_in_a_restore_needs_no_quorum_and_names_the_sources_of_that_restore(kind: str) -> None:
    fault, others = example(kind), (fix_option(Again(add=("--from", "m2"))),)
    error = script_errors.with_fix(script_error("m1", "stop", 66, call_line(fault)), others)
    assert error.problem.endswith(str(fault))
    assert bool(error.fix) == bool(fault.fix("m1"))
    assert (error.fix == others) == (fault.fix("m1") == OTHER_SOURCE)
    assert not any(UP in option.actions for option in error.fix)


@pytest.mark.parametrize("kind", [kind for kind, _ in CALL.findall((library.FOLDER / "defragment.sh").read_text())])
def test_the_timer_reports_the_problem_of_the_command(kind: str) -> None:
    timer = (library.FOLDER.parent / "etcd/defrag/run").read_text()
    [function] = re.findall(r"^fault\(\) .*?^}", timer, re.MULTILINE | re.DOTALL)
    done = call(library.script_text("errors") + library.script_text("space") + function, example(kind))
    assert (done.returncode, done.stderr) == (1, "")
    assert done.stdout.startswith(f"{example(kind)}. ")


@pytest.mark.parametrize(("mount", "detail"), [("true", ""), ("printf 'no disk\\nmore\\n'; false", " (no disk)")])
def test_a_failed_mount_has_the_first_line_of_its_output(tmp_path: Path, mount: str, detail: str) -> None:
    place = Place(tmp_path)
    for name, text in {"findmnt": "true", "mountpoint": "false", "mount": mount}.items():
        (place.bin / name).write_text(f"#!/bin/bash\n{text}\n")
        (place.bin / name).chmod(0o755)
    place.upload("restore/undo/state", "possible\n")
    done = place.run("begin_abort", TOKEN="t")
    assert done.returncode == 66
    assert done.stderr.startswith(f"{place.root}/data cannot be mounted{detail}")


def test_a_script_error_has_its_fix_once_in_each_text_and_as_data() -> None:
    error = script_error("m1", "start", 66, call_line(example("not_mounted")))
    assert [text.count("attach the disk") for text in (str(error), error.detail, error.reason)] == [1, 1, 1]
    assert "attach" not in error.problem
    assert [option.actions[0].empty for option in error.fix] == [False, True]
