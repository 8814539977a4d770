"""The sshd and the sudo of the lab's image, on loopback, with users of their own."""

import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.engine.helpers.stack import PROJECT
from tests.ssh.servers import HOST, LOOPBACK, USER, public

IN_IMAGE = """
mount --bind -o ro "$1" "$1"
mount --rbind /dev "$1/dev"
mount --rbind /proc "$1/proc"
mount --bind "$2" "$1/run"
cp -a "$1/etc" "$2"
mount --bind "$2/etc" "$1/etc"
echo "127.0.0.1 localhost $(uname -n)" >"$2/etc/hosts"
sed -i 's/^hosts:.*/hosts: files/' "$2/etc/nsswitch.conf"
chroot "$1" sh -ec "$3"
exec chroot "$1" /usr/sbin/sshd -D -e -f /run/sshd_config
"""
# With a socket as its input, bash would read ~/.bashrc.
PROXY = "bash --norc -c 'echo connecting >&2; exec 3<>/dev/tcp/%h/%p || exit; cat <&0 >&3 & cat <&3; kill $!'"
# As hardened systems have it: three wrong passwords lock the account.
FAILLOCK = """cat >/etc/pam.d/sudo <<END
auth requisite pam_faillock.so preauth nodelay
auth sufficient pam_unix.so nodelay
auth [default=die] pam_faillock.so authfail nodelay
account required pam_unix.so
session required pam_permit.so
END
"""
FAILLOCK_RECORD = 64  # bytes for each wrong password


@contextmanager
def running_sshd(folder: Path, settings: str, prepare: str = "") -> Iterator[int]:
    """Its port. Its host has the folder as /run. Afterwards, the file `log` has its output."""
    with socket.create_server((LOOPBACK, 0)) as free:
        port = free.getsockname()[1]
    folder.chmod(0o755)
    (folder / "sshd").mkdir(0o755)
    (folder / "key").touch(0o600)
    (folder / "key").write_bytes(HOST.export_private_key())
    (folder / "users").write_text(public(USER))
    (folder / "sshd_config").write_text(
        f"ListenAddress {LOOPBACK}:{port}\nHostKey /run/key\nAuthorizedKeysFile /run/users\nUsePAM yes\n{settings}\n"
    )
    argv = ["unshare", "--mount", "sh", "-ec", IN_IMAGE, "sshd", PROJECT / ".cache/image/root-12", folder, prepare]
    with subprocess.Popen(argv, stderr=subprocess.PIPE, text=True) as server:
        try:
            assert "Server listening" in server.stderr.readline()
            yield port
        finally:
            server.terminate()
            (folder / "log").write_text(server.communicate(timeout=60)[1])
