"""EtcdCluster in a program that users write themselves."""

from pathlib import Path

import pytest

from etcd_cluster.version import VERSION
from tests.components.recorded import released, released_by_arguments
from tests.components.stacks import RELEASE, existing, own_program
from tests.helpers.program import run, run_with_messages

pytestmark = pytest.mark.slow

CONFIG = {"name": "c", "release": RELEASE, "members": existing("m1")}


def test_arguments_make_the_same_cluster_as_a_configuration(tmp_path: Path) -> None:
    own = run({}, program=own_program(tmp_path, f"EtcdCluster(probe=False, **{CONFIG!r}).export()"))
    assert released_by_arguments(own) == released(run(CONFIG))


def test_a_cluster_has_typed_outputs_beside_other_resources(tmp_path: Path) -> None:
    lines = ("cluster = EtcdCluster()", "pulumi.Stash('own', input=cluster.members['m1']['client_url'])")
    assert run(CONFIG, program=own_program(tmp_path, *lines))["own"].inputs["input"] == "https://192.0.2.21:2379"


def test_an_interrupt_ends_the_program_without_a_traceback(tmp_path: Path) -> None:
    lines = (
        "import signal",
        "signal.signal(signal.SIGINT, signal.default_int_handler)  # as Python starts",
        "EtcdCluster()",
        "assert signal.getsignal(signal.SIGINT) == signal.SIG_DFL",
    )
    run(CONFIG, program=own_program(tmp_path, *lines))


def test_a_second_cluster_in_a_stack_is_refused_with_the_fix(tmp_path: Path) -> None:
    with pytest.raises(AssertionError, match=r"has an EtcdCluster already.*\n.*:\n  pulumi stack init NAME"):
        run(CONFIG, program=own_program(tmp_path, "EtcdCluster()", "EtcdCluster()"))


def test_a_stack_that_a_later_version_has_changed_is_refused_with_both_versions() -> None:
    later = {"pulumi:pulumi:readStackOutputs": {"outputs": {"etcd_cluster_version": "10.1.0"}}}
    with pytest.raises(AssertionError, match=rf"etcd-cluster 10\.1\.0 has changed the stack test\. .* {VERSION}, "):
        run(CONFIG, later)
    run(CONFIG, {"pulumi:pulumi:readStackOutputs": {"outputs": {"etcd_cluster_version": VERSION}}})


def test_an_argument_that_is_no_plain_value_is_named(tmp_path: Path) -> None:
    with pytest.raises(
        AssertionError, match=r"the argument ssh.private_key of EtcdCluster is an Output.* import Cluster"
    ):
        run(
            CONFIG,
            program=own_program(tmp_path, f"EtcdCluster(**{CONFIG}, ssh={{'private_key': pulumi.Output.secret('x')}})"),
        )


@pytest.mark.parametrize("start", ["EtcdCluster(", "Cluster('c', "])
def test_keys_of_the_configuration_that_arguments_hide_are_named(tmp_path: Path, start: str) -> None:
    program = own_program(tmp_path, f"{start}probe=False, **{CONFIG!r})")
    hidden = {"name": "c", "promotion": {"from": "staging"}, "settings": {"quota": "4GiB"}}
    _, messages = run_with_messages(hidden, {}, program)
    assert f"because {start.partition('(')[0]}" in messages
    assert " has arguments: etcd-cluster:promotion, etcd-cluster:settings. " in messages
    assert "no effect" not in run_with_messages({"name": "c"}, {}, program)[1]


def test_a_cluster_inside_apply_is_refused(tmp_path: Path) -> None:
    program = own_program(tmp_path, "pulumi.Stash('vm', input=1).input.apply(lambda _: EtcdCluster())")
    with pytest.raises(AssertionError, match="EtcdCluster is created inside apply"):
        run(CONFIG, {}, program)
