"""A key of `client_for_both` is stolen."""

import shutil
from pathlib import Path

import pytest

from tests.engine.conftest import VERSION, made
from tests.engine.helpers import access
from tests.engine.helpers.project import Project
from tests.engine.helpers.stack import PROJECT

PROGRAM = """
from etcd_cluster import Cluster

main, events = (Cluster(name, **keys) for name, keys in {!r}.items())
main.client_for_both("apiserver", events)
"""
STOLEN = {"authority": {"generation": 2, "revoke_former": "now"}}
STILL_OPEN = "the previous private keys of main still give access to events"


@pytest.mark.soak
@pytest.mark.usefixtures("the_lab")
def test_every_run_warns_until_the_key_opens_neither_cluster_and_the_named_files_open_both(tmp_path: Path) -> None:
    project = Project(shutil.copytree(PROJECT / "examples/main-and-events", tmp_path / "project"))
    project.install()
    project.run("pulumi stack rm --force --yes stolen")
    project.succeed("pulumi stack init stolen")
    files = project.folder / ".clients/stolen/main/apiserver"
    with made("stolen", 2) as machines:
        release = {"version": VERSION, "directory": str(PROJECT / ".cache/release" / VERSION)}
        members = machines.config("any")["members"]
        clusters = {
            name: {"release": release, "members": {member: members[member]}, "ssh": {"private_key": machines.key}}
            for name, member in {"main": "m1", "events": "m2"}.items()
        }

        def up() -> str:
            (project.folder / "__main__.py").write_text(PROGRAM.format(clusters))
            return project.succeed("pulumi up --yes --skip-preview --non-interactive")

        def opens(folder: Path) -> list[bool]:
            request = ("--insecure-skip-tls-verify", "--command-timeout=3s", "put", "a", "1")
            return [not access.etcdctl(folder, url, *request).returncode for url in access.urls(machines).values()]

        assert STILL_OPEN not in up()
        stolen = shutil.copytree(files, tmp_path / "stolen")
        assert opens(stolen) == [True, True]

        clusters["main"]["certificates"] = STOLEN
        assert [STILL_OPEN in up() for _ in ("trust", "sign")] == [True, True]
        assert (opens(stolen), opens(files)) == ([False, True], [True, True])

        clusters["events"]["certificates"] = STOLEN
        printed = up()
        assert "Copy them from .clients/stolen/main/apiserver" in printed
        assert not [text for text in (STILL_OPEN, "events/apiserver/client.crt") if text in printed]
        assert opens(stolen) == [False, False]
        assert [access.rights_of(files, url) for url in access.urls(machines).values()] == ["www"] * 2
    project.succeed("pulumi stack rm --force --yes stolen")
