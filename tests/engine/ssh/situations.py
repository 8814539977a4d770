"""Situations on a real sshd, in which ssh either works or says why not."""

from typing import NamedTuple

from tests.ssh.servers import USER, public


class Situation(NamedTuple):
    """The user `admin` logs in with a key, and has sudo without a password, until this changes the host."""

    settings: str = ""  # of sshd_config
    prepare: str = ""  # commands of root
    words: str = ""  # a pattern in the error of ssh, and in ours. Without one, the login works
    ours: str = ""  # in our error, if the SSH library has other words for the same fact
    of_plugin: str = ""  # the same for pulumi-command, which shows no banners


def key_with(options: str) -> str:
    return f"echo '{options} {public(USER)}' >/run/users"


def sudoers(line: str) -> str:
    return f"echo '{line}' >/etc/sudoers.d/test"


def rejected(settings: str = "", prepare: str = "") -> Situation:
    return Situation(settings, prepare, "Permission denied", "rejects the SSH user or key", "unable to authenticate")


def refused_by_pam(prepare: str, words: str) -> Situation:
    return Situation("", prepare, words, of_plugin="handshake failed")


def not_forwarded(settings: str = "", prepare: str = "") -> Situation:
    return Situation(settings, prepare, "administratively prohibited")


USERS = f"useradd -l -m -d /run/admin -s /bin/bash -p x admin\n{sudoers('admin ALL=(ALL) NOPASSWD: ALL')}\n"
BANNER = "Banner /run/banner"
ON_THE_HOST = {
    "nothing special": Situation(),
    "a banner in Latin-1": Situation(BANNER, r"printf 'Zutritt f\374r Befugte\n' >/run/banner"),
    "a long banner with escapes": Situation(BANNER, r"printf '\033[31m%08000d\n' 0 >/run/banner"),
    "a profile that prints": Situation("", "echo 'echo hello; echo hello >&2' >/run/admin/.bashrc"),
    "dash as the login shell": Situation("", "usermod -s /bin/dash admin"),
    "no home directory": Situation("", "rm -r /run/admin"),
    "a key with restrict": Situation("", key_with("restrict")),
    "MaxAuthTries 1": Situation("MaxAuthTries 1"),
    "MaxSessions 1": Situation("MaxSessions 1"),
    "only AES-CTR and one MAC": Situation("Ciphers aes256-ctr\nMACs hmac-sha2-512"),
    "a new session key for each KiB": Situation("RekeyLimit 1K"),
    "sudo with use_pty": Situation("", "echo 'Defaults use_pty' >>/etc/sudoers.d/test"),
    "a key for other addresses": rejected("", key_with('from="192.0.2.1"')),
    "an expired key": rejected("", key_with('expiry-time="20200101"')),
    "DenyUsers": rejected("DenyUsers admin"),
    "a second factor": rejected("AuthenticationMethods publickey,password"),
    "a login shell that does not exist": rejected("", "usermod -s /bin/gone admin 2>&-"),
    "the system is booting": refused_by_pam("echo 'System is booting up.' >/run/nologin", "System is booting up"),
    "an expired account": refused_by_pam("chage -E 1 admin", "Your account has expired"),
    "an expired password": Situation("", "chage -d 0 admin", "password has expired"),
    "nologin as the shell": Situation("", "usermod -s /usr/sbin/nologin admin", "account is currently not available"),
    "a forced command": Situation("", key_with('command="echo only for backups; false"'), "only for backups"),
    "only SFTP": Situation("ForceCommand internal-sftp", "", "allows sftp connections only"),
    "MaxSessions 0": Situation("MaxSessions 0", "", "open failed", "opens no session"),
    "sudo wants a password": Situation("", sudoers("admin ALL=(ALL) ALL"), "a password is required"),
    "sudo wants a terminal": Situation("", "echo 'Defaults requiretty' >>/etc/sudoers.d/test", "must have a tty"),
    "no sudo": Situation("", "echo PATH=/nowhere >/run/admin/.bashrc", "sudo: command not found"),
    "a damaged sudo.conf": Situation("", "echo 'Plugin x /gone.so' >/etc/sudo.conf", "gone.so"),
}
ON_THE_JUMP_HOST = {
    "nologin as the shell": Situation("", "usermod -s /usr/sbin/nologin admin"),
    "MaxSessions 0": Situation("MaxSessions 0"),
    "a banner in Latin-1": ON_THE_HOST["a banner in Latin-1"],
    "AllowTcpForwarding no": not_forwarded("AllowTcpForwarding no"),
    "PermitOpen for another host": not_forwarded("PermitOpen 192.0.2.1:22"),
    "a key with restrict": not_forwarded("", key_with("restrict")),
    "DenyUsers": ON_THE_HOST["DenyUsers"],
    "the system is booting": ON_THE_HOST["the system is booting"],
}
