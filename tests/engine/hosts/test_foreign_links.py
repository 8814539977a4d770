"""Root runs the real scripts below directories of another user, who has put links there. It needs no machines."""

import base64
import os
import subprocess
from pathlib import Path

import pytest

from etcd_cluster.advice.faults import with_sentences
from etcd_cluster.ssh.script import Script
from tests.helpers.directory import Place

pytestmark = pytest.mark.usefixtures("the_lab")
USER = 4711
SECRET = "only for root\n"
NOT_FOLLOWED = "is a symbolic link in a directory that users other than root can write to"
WITH_USERS = "mount --bind passwd /etc/passwd && mount --bind group /etc/group && exec bash -s"
REVISION = {"REVISION": "r", "RELEASE": "1", "SETTINGS": "s", "CREDENTIALS": "c", "RESTART": "r"}
Done = subprocess.CompletedProcess[str]


class Host:
    """A directory as a host. The user etcd owns `home`, the data and the credentials. Only root can open `closed`."""

    def __init__(self, path: Path) -> None:
        self.path, self.place = path, Place(path)
        self.place.settings("s")
        self.place.upload("initial.yml", "")
        (path / "passwd").write_text(f"root:x:0:0::/:/bin/sh\netcd:x:{USER}:{USER}::/:/bin/sh\n")
        (path / "group").write_text(f"root:x:0:\netcd:x:{USER}:\n")
        self.shell("mkdir -m 0750 closed closed/member home; chmod 0755 .")
        self.shell(f"chown -R {USER}:{USER} home opt/data opt/credentials/c")
        (path / "closed/endpoints").write_text(SECRET)
        self.before = self.closed_files()

    def shell(self, command: str, user: int = 0) -> str:
        ids = {"user": user, "group": user, "extra_groups": []}
        variables = {"CLOSED": f"{self.path}/closed", "PATH": os.defpath}
        return subprocess.check_output(["bash", "-ec", command], cwd=self.path, env=variables, text=True, **ids)

    def closed_files(self) -> str:
        return self.shell("find closed -printf '%p %U %m %s %T@\\n'")

    def run(self, name: str, **values: str) -> Done:
        """Fails if the script has changed, printed or copied a file of `closed`."""
        text = Script(name, self.place.values | values).shell_input
        argv = ["unshare", "--mount", "sh", "-c", WITH_USERS]
        done = subprocess.run(
            argv, input=text, capture_output=True, text=True, cwd=self.path, env=self.place.environment
        )
        done.stderr = with_sentences(done.stderr)
        assert self.closed_files() == self.before
        assert SECRET not in done.stdout
        assert base64.b64encode(SECRET.encode()).decode() not in done.stdout
        assert self.shell(f"grep -rl '{SECRET.strip()}' .") == "./closed/endpoints\n"
        return done

    def client(self, verb: str, directory: str = "home/app") -> Done:
        file = f"{self.path}/{directory}/endpoints"
        unused = "MANIFEST STOPPED CA CERTIFICATE REMOVE MISSING STAY RELOAD KEEP OLD_MANIFEST NEW_MANIFEST RECORD"
        return self.run(
            f"client_hosts_{verb}",
            **dict.fromkeys(unused.split(), ""),
            DIRECTORY=f"{self.path}/{directory}",
            RECORDS=f"{self.path}/records",
            FILES=f"endpoints 644 {file}",
            WRITE=f"endpoints 644 {file}\n",
            ENDPOINTS=file,
            TEXT_0="new",
            OWNER="etcd",
            COMMAND="cat endpoints",
            SECONDS_EACH="20",
        )

    def adoption(self, verb: str, **values: str) -> Done:
        home = f"{self.path}/home"
        former = {"STARTER": "unit", "FILES": f"{home}/conf/endpoints", "DATA": home, "LOG": f"{home}/log", "DISK": ""}
        return self.run(
            f"adoption_{verb}",
            **REVISION | former | {"CREDENTIALS": "c-former"} | values,
            **dict.fromkeys(("TOKEN", "RECORD", "GIVE_BACK", "INITIAL", "IDENTITY", "PID", "STOP_SECONDS"), "1"),
            **dict.fromkeys(("SERVER_CRT", "SERVER_KEY", "PEER_CRT", "PEER_KEY"), f"{home}/key"),
            OWNER="etcd",
            MOVES_DISK="",
        )


@pytest.fixture
def host(tmp_path: Path) -> Host:
    made = Host(tmp_path)
    made.shell("mkdir -p home/{member/snap,log,conf}; touch home/{key,log/0.wal,member/snap/db,conf/endpoints}", USER)
    made.shell("touch opt/credentials/c/{server.key,peer-ca.crt,client-ca.crt}", USER)
    return made


def test_a_link_in_the_place_of_a_file_of_a_client_is_named_and_not_read(host: Host) -> None:
    host.shell("mkdir home/app; ln -s $CLOSED/endpoints home/app", USER)
    assert f"home/app/endpoints {NOT_FOLLOWED}" in host.client("observe").stderr


@pytest.mark.parametrize("verb", ["observe", "write", "command", "undo"])
@pytest.mark.parametrize("directory", ["home/app", "home/app/new"])
def test_a_link_in_the_path_of_a_client_is_not_followed(host: Host, verb: str, directory: str) -> None:
    host.shell("mkdir -p records/pending")
    host.shell("ln -s $CLOSED home/app", USER)
    assert f"home/app {NOT_FOLLOWED}" in host.client(verb, directory).stderr


def test_a_link_of_root_that_the_user_has_renamed_is_not_followed(host: Host) -> None:
    host.shell("ln -s $CLOSED home/other")
    host.shell("mv home/other home/app", USER)
    assert NOT_FOLLOWED in host.client("observe").stderr


def test_a_link_that_appears_while_the_files_are_written_is_not_followed(host: Host) -> None:
    swap = f"cd {host.path}; [ -L home/app ] || {{ mv home/app home/moved; ln -s ../closed home/app; }}"
    host.shell(f"printf '#!/bin/sh\\n{swap}' | install /dev/stdin bin/sync")
    assert NOT_FOLLOWED in host.client("write").stderr


def test_links_in_directories_of_root_are_followed_unless_they_form_a_loop(host: Host) -> None:
    host.shell("ln -s $PWD/opt/second first; ln -s ../home opt/second; ln -s loop loop")
    assert host.client("write", "first/a/b").returncode == 0
    assert "endpoints bmV3\n" in host.client("observe", "first/a/b").stdout
    assert host.shell("cat home/a/b/endpoints", USER) == "new"
    assert "form a loop" in host.client("observe", "loop").stderr


@pytest.mark.parametrize("link", ["home/member.new", "home/conf/.moving", "opt/credentials/c/.sums"])
def test_a_takeover_and_its_way_back_replace_a_link_in_the_place_of_a_new_file(host: Host, link: str) -> None:
    before = host.shell("find home -printf '%p %U\\n' | sort")
    host.shell(f"ln -s $CLOSED/endpoints {link}", USER)
    done = host.adoption("take_over")
    assert done.returncode == 0, done.stderr
    host.shell("test -O opt/data/member/wal/0.wal; test -f home/member; test -O opt/ssl/peer.key", USER)
    done = host.adoption("give_back")
    assert done.returncode == 0, done.stderr
    assert host.shell("find home -printf '%p %U\\n' | sort") == before


def test_data_on_a_disk_of_the_user_are_mounted_before_the_member_starts(host: Host) -> None:
    host.shell('echo "ls $PWD/opt/data >$PWD/mounted" >>bin/systemctl')
    done = host.adoption("take_over", DISK=f"{host.path}/home")
    assert done.returncode == 0, done.stderr
    assert host.shell("cat mounted; ls home/etcd-cluster-data") == "member\nmember\n"


@pytest.mark.parametrize("name", ["key", "conf", "member/wal", "etcd-cluster-data"])
def test_no_takeover_begins_with_a_link_in_its_way(host: Host, name: str) -> None:
    host.shell(f"rm -rf home/{name}; ln -s $CLOSED{'/endpoints' * (name == 'key')} home/{name}", USER)
    assert f"home/{name} {NOT_FOLLOWED}" in host.adoption("take_over", DISK=f"{host.path}/home").stderr
    host.shell("test ! -e opt/former; test ! -e bin/systemctl.log")


@pytest.mark.parametrize("script", ["drop_previous", "serve_chain"])
@pytest.mark.parametrize(("name", "code"), [(".sums", 0), ("server.crt", 66)])
def test_a_rotation_follows_no_link_in_the_credentials(host: Host, script: str, name: str, code: int) -> None:
    host.shell(f"ln -sf $CLOSED/endpoints opt/credentials/c/{name}", USER)
    host.shell("cp -a opt/credentials/{c,d}")
    assert host.run(script, **REVISION | {"PREVIOUS": "c", "CREDENTIALS": "d"}).returncode == code


@pytest.mark.parametrize("script", ["inspect", "tools_certificate"])
def test_a_link_in_the_place_of_a_certificate_is_not_read(host: Host, script: str) -> None:
    assert host.place.bootstrap("r", "s").returncode == 0
    host.shell("ln -s $CLOSED/endpoints opt/credentials/c/tools.crt", USER)
    assert host.run(script, ENDPOINT="", SECONDS_EACH="1", PORTS="2379 2380", WHOLE="").returncode == 0


def test_a_restore_moves_no_directory_that_a_link_leads_to(host: Host) -> None:
    host.place.upload("restore/begun.json", "")
    (host.place.bin / "systemctl").write_text("#!/bin/sh\nexit 3\n")
    host.shell("ln -s $CLOSED opt/data/restored-t", USER)
    assert NOT_FOLLOWED in host.run("replace_data", TOKEN="t").stderr
