"""The shape of the project, as docs/architecture.md promises it."""

import ast
import graphlib
import re
from collections import Counter
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest

from tests.engine.conftest import LONGEST, default_set_name
from tests.helpers.sources import PROJECT, parse_file, source_files

PACKAGE = "etcd_cluster"
LINKED = {"components", "config"}  # folders of the top level, which are imported by their links in the package
PULUMI = {"pulumi", "pulumi_command", "pulumi_tls", "pulumi_libvirt"}
BASICS = {"advice", "common", "config", "etcd", "state"}
MAY_IMPORT = {  # package -> the others that it may import. Each imports only those of earlier lines.
    "common": set(),
    "shell": set(),
    "etcd": {"common", "shell"},
    "config": {"common", "etcd", "pulumi"},
    "advice": {"common", "config"},
    "local": {"advice", "common"},
    "state": BASICS,
    "plan": BASICS,
    "environments": BASICS,
    "keys": BASICS | {"plan"},
    "review": BASICS | {"environments", "plan"},
    "ssh": BASICS | {"local", "shell"},
    "stack": BASICS | {"environments", "local"},
    "snapshot": BASICS | {"local", "ssh"},
    "preflight": BASICS | {"local", "ssh", "stack"},
    "hypervisors": BASICS | {"local", "preflight", "stack"},
    "observe": BASICS | {"hypervisors", "local", "ssh"},
    "apply": BASICS | {"local", "observe", "plan", "preflight", "ssh", "stack"},
    "project": BASICS | {"hypervisors", "local", "observe", "plan", "preflight", "shell", "ssh", "stack"},
}
MAY_IMPORT |= {
    "workflows": MAY_IMPORT.keys() - {"project", "shell"},
    "components": (MAY_IMPORT.keys() - {"project"}) | PULUMI,
    "cli": MAY_IMPORT.keys() - {"apply", "hypervisors", "shell", "snapshot"} | {"workflows"},
    "operations": {"cli"},
}
PURE = ("advice", "state", "plan", "environments", "keys", "review")
EFFECTS = {"asyncio", "os", "pathlib", "socket", "subprocess", "time"}
WATCHED = {*MAY_IMPORT, *PULUMI, "lab", "toolchain", "tests", "bench"}
CONNECTIONS = {"components/remote/commands.py"}
SDK_PARTS = "etcd_cluster/common/sdk_parts.py"
# The folders and modules of components/. Each imports only those of later lines.
FLOORS = [
    {"plugin", "stack_cluster"},
    {"program"},
    {"stages"},
    {"summary"},
    {"prechecks"},
    {"adoption", "outputs"},
    {"cluster"},
    {"clients", "destroy"},
    {"members"},
    {"hosts", "pki"},
    {"bridge"},
    {"stack"},
    {"artifacts", "common", "remote", "arguments", "arguments_source"},
    {"engine"},
]
# What the SDK does not document. tests/toolchain/test_assumptions.py runs each use of it.
INSIDE_OF_SDK = re.compile(
    r"from pulumi\.(?!provider import)[\w.]+ import|pulumi\.runtime\.\w+[.:]\w|Output\.__module__"
)
MAY_USE_INSIDE = (SDK_PARTS, "components/engine/sdk.py", "toolchain/language/")


def tracked(suffix: str) -> list[Path]:
    paths = [path for path in source_files() if path.suffix == suffix]
    assert paths, f"no file ends with {suffix}"
    return paths


@cache
def parsed(path: Path) -> ast.Module:
    return parse_file(path)


@cache
def import_statements(tree: ast.Module) -> list[ast.Import | ast.ImportFrom]:
    return [node for node in ast.walk(tree) if isinstance(node, ast.Import | ast.ImportFrom)]


@cache
def code_of(tree: ast.Module) -> str:
    """The source without its comments and line breaks."""
    return ast.unparse(tree)


@pytest.fixture(scope="module", autouse=True)
def _forget_trees() -> Iterator[None]:
    """Frees the trees, which would slow down each garbage collection in later tests."""
    yield
    for cached in (parsed, import_statements, code_of):
        cached.cache_clear()


def modules(path: Path) -> Iterator[str]:
    for node in import_statements(parsed(path)):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            assert not node.level, f"{path} imports relatively"
            yield node.module or ""


def imported(path: Path) -> Iterator[str]:
    """The modules that it imports, ours without the name of the package."""
    return (name.removeprefix(f"{PACKAGE}.") for name in modules(path))


def sources_of(package: str) -> list[Path]:
    folder = (PROJECT / PACKAGE / package).resolve()
    paths = [path for path in tracked(".py") if path.is_relative_to(folder)]
    assert paths, f"there is no package {package}"
    return paths


@pytest.mark.parametrize("package", MAY_IMPORT)
def test_a_package_imports_only_what_it_may(package: str) -> None:
    assert sources_of(package)
    for path in sources_of(package):
        names = {*imported(path), *(name.removeprefix(f"{PACKAGE}.") for name in imported_from(parsed(path)))}
        may = {package, *MAY_IMPORT[package]} | ({"pulumi"} if path == PROJECT / SDK_PARTS else set())
        forbidden = ({name.split(".")[0] for name in names} & WATCHED) - may
        assert not forbidden, f"{path.relative_to(PROJECT)} imports {forbidden}"


def test_no_packages_may_import_each_other_in_a_circle() -> None:
    order = list(MAY_IMPORT)
    for position, package in enumerate(order):
        assert MAY_IMPORT[package].isdisjoint(order[position + 1 :]), package


def test_every_module_is_in_a_package_with_a_rule() -> None:
    """version.py stays outside: `init` of any release imports it, to see whether a project has the package."""
    assert {name.split(".")[1] for name in package_modules() if name != PACKAGE} == {*MAY_IMPORT, "version"}
    assert {path.name for path in sources_of("operations")} == {"__init__.py", "__main__.py"}


def test_every_package_says_in_one_sentence_what_it_is_for() -> None:
    """Its `__init__.py` contains nothing else, so that importing one module never imports the others."""
    for folder in {path.parent for package in MAY_IMPORT for path in sources_of(package)}:
        file = folder / "__init__.py"
        assert file.exists(), f"add {file.relative_to(PROJECT)}"
        assert re.fullmatch(r'"""(?:(?!\. ).)+\."""\n', file.read_text()), file.relative_to(PROJECT)


def test_the_map_has_the_sentence_of_every_package() -> None:
    tree = (PROJECT / "docs/architecture.md").read_text().split("```")[1]
    docstrings = {name: ast.get_docstring(parsed(PROJECT / PACKAGE / name / "__init__.py")) for name in MAY_IMPORT}
    listed = dict(re.findall(r"^ *(\w+)/ +(.+)", tree, re.MULTILINE))
    assert listed == {name: text.replace("`", "") for name, text in docstrings.items()}


def test_a_folder_of_components_imports_only_those_below_it() -> None:
    floor_of = {name: floor for floor, names in enumerate(FLOORS) for name in names}
    for module, tree in package_modules().items():
        if own := re.match(rf"{PACKAGE}\.components\.(\w+)", module):
            used = set(re.findall(rf"{PACKAGE}\.components\.(\w+)", " ".join(imported_from(tree)))) - {own[1]}
            above = {name for name in used if floor_of[name] <= floor_of[own[1]]}
            assert not above, f"{module} imports {above}"


def foreign_private_attributes(tree: ast.Module) -> set[str]:
    """The attributes with an underscore that the module uses on other objects, and that its classes lack."""
    private = [node for node in ast.walk(tree) if isinstance(node, ast.Attribute) and re.match("_[^_]", node.attr)]
    own = {node.attr for node in private if ast.unparse(node.value) in {"self", "cls", "super()"}}
    own |= {node.name for node in ast.walk(tree) if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)}
    public_in_python = {"_asdict", "_make", "_replace", "_exit", "_Hash"}
    return {node.attr for node in private} - own - public_in_python


def uses_inside_of_sdk(path: Path) -> bool:
    return bool(INSIDE_OF_SDK.search(path.read_text()) or foreign_private_attributes(parsed(path)))


def test_a_private_attribute_of_another_class_is_found() -> None:
    assert foreign_private_attributes(ast.parse("resource._protect, self._spec, other._spec")) == {"_protect"}


def test_the_inside_of_pulumi_is_used_only_in_its_places() -> None:
    sources = [str(path.relative_to(PROJECT)) for path in tracked(".py")]
    users = [name for name in sources if not name.startswith("tests/") and uses_inside_of_sdk(PROJECT / name)]
    assert [name for name in users if not name.startswith(MAY_USE_INSIDE)] == []


def test_advice_of_commands_that_pulumi_can_start_asks_what_was_typed() -> None:
    only_typed = re.compile(r"project\.(init|bundle)|cli\.(init|bundle|shared\.arguments)|(cli|workflows)\.maintenance")
    for module, tree in package_modules().items():
        if not re.match(rf"{PACKAGE}\.(components|config|etcd)\.", module) and not only_typed.search(module):
            docstrings = {id(node.value) for node in ast.walk(tree) if isinstance(node, ast.Expr)}
            texts = [
                node.value for node in ast.walk(tree) if isinstance(node, ast.Constant) and id(node) not in docstrings
            ]
            assert not [text for text in texts if "the command again" in str(text)], f"{module}: use typed_command()"


@pytest.mark.parametrize("folder", PURE)
def test_what_decides_has_no_effects(folder: str) -> None:
    for path in sources_of(folder):
        effects = {name.split(".")[0] for name in imported(path)} & EFFECTS
        assert not effects, f"{path.relative_to(PROJECT)} imports {effects}"


def test_the_command_line_runs_no_script_on_a_host() -> None:
    """It opens the connections, and passes them to a workflow, or to a function that only observes."""
    for path in sources_of("cli"):
        of_ssh = {name for name in imported(path) if name.split(".")[0] == "ssh"}
        assert of_ssh <= {"ssh.connections", "ssh.interface"}, path.relative_to(PROJECT)
        assert not re.search(r"run_on_hosts|hosts\.(run|open_session)\(", path.read_text()), path.relative_to(PROJECT)


def test_a_workflow_parses_no_arguments_and_asks_no_questions() -> None:
    for path in sources_of("workflows"):
        assert not re.search(r"argparse|sys\.stdin|\binput\(", code_of(parsed(path))), path.relative_to(PROJECT)


def test_a_layer_is_imported_by_the_name_of_the_package_alone() -> None:
    """By another name Python makes a second copy of every class."""
    for path in tracked(".py"):
        short = {name for name in modules(path) if name.split(".")[0] in MAY_IMPORT}
        assert not short, f"{path.relative_to(PROJECT)} imports {short}: begin with {PACKAGE}."
    assert {link.name for link in (PROJECT / PACKAGE).iterdir() if link.is_symlink()} == {*LINKED, "CHANGELOG.md"}


def test_only_one_module_reads_the_configuration() -> None:
    package = [path for path in tracked(".py") if not {"tests", "examples"} & set(path.parts)]
    readers = [path for path in package if "pulumi.Config(" in path.read_text()]
    assert [str(path.relative_to(PROJECT)) for path in readers] == ["config/load.py"]


def test_only_one_module_builds_connections_for_uploads() -> None:
    builders = {
        str(path.relative_to(PROJECT))
        for path in tracked(".py")
        if "ConnectionArgs(" in path.read_text() and "tests" not in path.parts
    }
    assert builders == CONNECTIONS


def test_the_program_is_a_table_of_contents() -> None:
    docstring, _import, _run = ast.parse((PROJECT / "__main__.py").read_text()).body
    assert "components/program.py" in docstring.value.value


def package_modules() -> dict[str, ast.Module]:
    """The modules of the package, by their import names."""
    trees = {}
    for path in tracked(".py"):
        parts = path.relative_to(PROJECT).with_suffix("").parts
        if parts[0] in {PACKAGE, *LINKED}:
            name = ".".join(parts).removeprefix(f"{PACKAGE}.").removesuffix("__init__")
            trees[f"{PACKAGE}.{name}".rstrip(".")] = parsed(path)
    return trees


def imported_from(tree: ast.Module) -> Iterator[str]:
    """Each name of a `from` import can be a module too. Imports in functions count."""
    for node in import_statements(tree):
        if isinstance(node, ast.ImportFrom):
            yield node.module
            yield from (f"{node.module}.{alias.name}" for alias in node.names)


def test_no_modules_import_each_other_in_a_circle() -> None:
    trees = package_modules()
    graph = {name: trees.keys() & imported_from(tree) for name, tree in trees.items()}
    assert len(list(graphlib.TopologicalSorter(graph).static_order())) == len(trees)


def test_a_class_name_has_one_meaning() -> None:
    trees = package_modules().values()
    names = Counter(node.name for tree in trees for node in tree.body if isinstance(node, ast.ClassDef))
    assert names["Desired"] == 1
    assert [name for name, count in names.items() if count > 1] == []


def test_no_file_imports_a_test_file() -> None:
    for path in tracked(".py"):
        tests = [name for name in imported_from(parsed(path)) if ".test_" in name]
        assert not tests, f"{path.relative_to(PROJECT)} imports {tests}: move what it needs to a module without tests"


def test_no_two_test_files_name_the_same_set_of_machines() -> None:
    """Files run at the same time, and a new set deletes the one with its name."""
    names: Counter[str] = Counter()
    for path in (PROJECT / "tests/engine").rglob("*.py"):
        sets = set(re.findall(r'\bmade\("(\w+)"', path.read_text()))
        has_default = path.stem.startswith("test_") and "def machines(" not in path.read_text()
        names.update(sets | ({default_set_name(path)} if has_default and uses_machines(path) else set()))
    assert [name for name, count in names.items() if count > 1] == []


def uses_machines(path: Path) -> bool:
    """Return whether a test or fixture in the file asks for the machines of tests/engine/conftest.py."""
    functions = [node for node in parsed(path).body if isinstance(node, ast.FunctionDef)]
    users = [node for node in functions if node.name.startswith("test_") or node.decorator_list]
    arguments = {argument.arg for node in users for argument in node.args.args}
    return path.parent.name != "running" and bool(arguments & {"machines", "stack"})


def test_engine_tests_are_grouped_by_feature_and_the_longest_exist() -> None:
    folder = PROJECT / "tests/engine"
    assert [path.name for path in folder.glob("*.py")] == ["conftest.py"]
    assert list(folder.glob("helpers/**/test_*.py")) == []
    assert {path.stem for path in folder.glob("*/test_*.py")} >= {*LONGEST}


def test_the_name_of_a_script_finds_one_file() -> None:
    names = Counter(path.stem for path in (PROJECT / PACKAGE / "ssh/scripts").rglob("*.sh"))
    assert set(names.values()) == {1}


def test_changed_copies_are_made_where_mypy_checks_them() -> None:
    unchecked = [name for name, tree in package_modules().items() if ".model_copy(" in code_of(tree)]
    assert unchecked == ["etcd_cluster.common.copies"]


def test_the_core_of_the_planner_imports_no_feature() -> None:
    plan = PROJECT / PACKAGE / "plan"
    core = {*plan.glob("*.py"), *plan.glob("members/*.py"), *plan.glob("rollout/*.py")} - {plan / "planner.py"}
    features = {path.name for path in plan.iterdir() if path.is_dir()} - {"members", "rollout"}
    assert {path.parent.name for path in core} == {"plan", "members", "rollout"}
    for path in core:
        names = {part for name in imported_from(parsed(path)) for part in name.split(".")}
        assert not names & {*features, "planner"}, path.relative_to(PROJECT)


@pytest.mark.parametrize(
    ("text", "module"), [("['pulumi', ", "stack.pulumi_cli"), ("build_opener(", "local.downloads")]
)
def test_one_module_runs_pulumi_and_one_downloads(text: str, module: str) -> None:
    found = [name for name, tree in package_modules().items() if text in code_of(tree)]
    assert found == [f"{PACKAGE}.{module}"]


def test_no_download_goes_around_the_trust_of_this_program() -> None:
    assert [name for name, tree in package_modules().items() if "urlopen(" in code_of(tree)] == []
