"""A project notices that the installation behind its .venv is gone, and `init --repair` links it to this one."""

import shutil
import subprocess
import venv
import zipfile
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.project.init.installation import create_environment
from etcd_cluster.project.init.repair import repair_environment
from etcd_cluster.project.links import BROKEN, ENVIRONMENT, is_link_broken, link_files

WHEEL = Path("wheels/etcd_cluster-0.9.0-py3-none-any.whl")


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    WHEEL.parent.mkdir()
    with zipfile.ZipFile(WHEEL, "w") as wheel:
        wheel.writestr("own_version.py", "")
    Path("requirements.txt").write_text(f"./{WHEEL}\n")
    create_environment(ENVIRONMENT, WHEEL)


def remove_installation() -> None:
    """Leave the link of a released project."""
    link_files()[0].write_text("import site; site.addsitedir('/gone')\n")


def remove_python() -> None:
    for python in ENVIRONMENT.glob("bin/python*"):
        python.unlink()
        python.symlink_to("/gone/python3")


@pytest.mark.parametrize("loss", [remove_installation, remove_python])
def test_the_repair_keeps_the_version_of_the_project(loss) -> None:
    assert not is_link_broken()
    loss()
    assert is_link_broken()
    repair_environment()
    assert not is_link_broken()
    subprocess.run([ENVIRONMENT / "bin/python", "-c", "import own_version, pulumi"], check=True)


def test_a_program_prints_only_the_repair_if_the_installation_is_gone() -> None:
    [link] = link_files()
    link.write_text(link.read_text().replace("addsitedir('", "addsitedir('/gone"))
    done = subprocess.run([ENVIRONMENT / "bin/python", "-I", "-c", "import pulumi"], capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (1, f"{BROKEN}\n")


@pytest.mark.needs("git")
@pytest.mark.parametrize("before", ["", "own", ".clients/\n.venv/\n"])
def test_git_ignores_snapshots_and_keys_after_a_repair(before: str) -> None:
    Path(".gitignore").write_text(before)
    repair_environment()
    repaired = Path(".gitignore").read_text()
    subprocess.run(["git", "init", "-q"], check=True)
    for name in ("etcd.db", "etcd.db.gz", "etcd.db.part", ".clients/admin/client.key", *before.split()):
        subprocess.run(["git", "check-ignore", "-q", name], check=True)
    repair_environment()
    assert Path(".gitignore").read_text() == repaired


def test_an_environment_that_pip_has_filled_is_not_touched() -> None:
    link_files()[0].unlink()
    assert not is_link_broken()
    with pytest.raises(RefusalError, match="pulumi install"):
        repair_environment()


def test_a_project_that_repairs_itself_does_not_borrow_from_itself() -> None:
    program = "from etcd_cluster.project.init.repair import repair_environment; repair_environment()"
    subprocess.run([ENVIRONMENT / "bin/python", "-c", program], check=True)
    assert not is_link_broken()
    subprocess.run([ENVIRONMENT / "bin/python", "-c", "import pulumi"], check=True)


@pytest.mark.parametrize("step", ["ensure_directories", "create_configuration", "setup_scripts"])
def test_a_second_repair_finishes_one_that_was_interrupted(monkeypatch: pytest.MonkeyPatch, step: str) -> None:
    def interrupt(*_: object) -> None:
        raise KeyboardInterrupt

    shutil.rmtree(ENVIRONMENT)
    with monkeypatch.context() as patch:
        patch.setattr(venv.EnvBuilder, step, interrupt)
        with pytest.raises(KeyboardInterrupt):
            repair_environment()
    repair_environment()
    subprocess.run([ENVIRONMENT / "bin/python", "-c", "import own_version, pulumi"], check=True)
