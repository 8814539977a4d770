"""Hosts that allow no user namespaces (user.max_user_namespaces=0), or have a full /tmp."""

from pathlib import Path

import pytest

from tests.helpers.directory import Place

LOOPING = "#!/bin/bash\nprintf 'ActiveState=activating\\nSubState=auto-restart\\nMainPID=0\\n'\n"


@pytest.fixture
def place(tmp_path: Path) -> Place:
    made = Place(tmp_path)
    made.settings("s")
    allow(made, namespaces=True)
    assert made.bootstrap("one", "s").returncode == 0
    return made


def allow(place: Place, *, namespaces: bool) -> None:
    (place.bin / "unshare").write_text(f"#!/bin/bash\nexit {0 if namespaces else 1}\n")
    (place.bin / "unshare").chmod(0o755)


def drop_in(place: Place) -> str:
    """The only drop-in of etcd.service."""
    [file] = Path(f"{place.values['UNIT']}.d").iterdir()
    return file.read_text()


def observed(place: Place) -> str:
    values = {"ENDPOINT": "e", "SECONDS_EACH": "1", "CLIENT": "c:1", "PEER": "p:1"}
    return place.run("observe", **values).stdout


def test_only_a_host_without_user_namespaces_gets_a_weaker_unit(place: Place) -> None:
    ordinary = f"[Service]\nWorkingDirectory={place.root}/current\n"
    assert drop_in(place) == ordinary
    allow(place, namespaces=False)
    assert place.start_learner("two", "s").returncode == 0
    assert drop_in(place) == f"{ordinary}PrivateUsers=no\n"
    allow(place, namespaces=True)
    assert place.run("start").returncode == 0
    assert drop_in(place) == ordinary


def test_a_member_that_cannot_start_since_its_host_was_hardened_counts_as_stopped(place: Place) -> None:
    (place.bin / "systemctl").write_text(LOOPING)
    assert "ActiveState=activating" in observed(place)
    allow(place, namespaces=False)
    assert "ActiveState=failed" in observed(place)
    assert place.run("start").returncode == 0
    assert "ActiveState=activating" in observed(place)


def test_a_member_is_observed_if_no_temporary_file_can_be_written(place: Place) -> None:
    (place.bin / "systemctl").write_text("#!/bin/bash\nprintf 'ActiveState=active\\nSubState=running\\nMainPID=1\\n'\n")
    (place.root / "releases/1/etcdctl").write_text('#!/bin/bash\n[[ "$*" != *status* ]] || echo its answer\n')
    (place.root / "releases/1/etcdctl").chmod(0o755)
    place.environment["TMPDIR"] = "/dev/null"
    assert "its answer" in observed(place)
