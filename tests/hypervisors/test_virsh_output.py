"""What virsh prints keeps all its characters. tests/engine/hypervisors/test_libvirt_changes.py has the real virsh."""

import ast
from pathlib import Path

from etcd_cluster.hypervisors.virsh import output_lines

PROJECT = Path(__file__).parents[2]
READERS = {"virsh", "virsh_batch"}


def test_a_name_is_split_only_at_the_end_of_its_line() -> None:
    names = ["web 1", "Größe\u00a0", "a\u2028b\x85c"]
    assert output_lines("".join(f" {name}   \n" for name in names) + "\n") == names


def test_no_module_that_runs_virsh_splits_at_all_kinds_of_white_space() -> None:
    splitting, readers = [], 0
    for path in [*PROJECT.glob("components/**/*.py"), *PROJECT.glob("etcd_cluster/**/*.py")]:
        text = path.read_text()
        calls = [node for node in ast.walk(ast.parse(text)) if isinstance(node, ast.Call)] if "virsh" in text else []
        if READERS.isdisjoint(getattr(call.func, "id", "") for call in calls):
            continue
        readers += 1
        bare = (call for call in calls if getattr(call.func, "attr", "") in {"split", "splitlines"} and not call.args)
        splitting += [f"{path.name}:{call.lineno}" for call in bare]
    assert readers
    assert splitting == [], "use output_lines"
