"""The known causes of backup store failures, and their fixes. Pure.

A cause is reported only if restic's last error shows it. Hosts need the causes without this
program, for the journal of their timers and the output of `install`. So they get `causes_table()`
as a file, in which `cause_of` in shell/restic.sh finds the first matching pattern.

CRITICAL: do not reword a problem or its advice. Hosts of every release report a cause only with
these sentences, also in their records, and `split_advice` finds the typed fix by them.
"""

import re
from dataclasses import dataclass

from etcd_cluster.advice.actions import UP, ByHand, Wait
from etcd_cluster.advice.fixes import Action, Fix, FixOption, fix_option
from etcd_cluster.common.text_layout import sentence, with_commands
from etcd_cluster.etcd import paths

BIN = paths.ROOT / "backup/bin"
STACK_OPTION = re.compile(r"(?<='pulumi up) --stack [^']+")  # which a host adds to its advice


@dataclass(frozen=True)
class StoreCause:
    """A known failure of the backup store, with its fix."""

    name: str
    # A POSIX extended regular expression for the error of restic 0.14 to 0.18, or of ssh.
    pattern: str
    problem: str
    fix: Fix

    @property
    def advice(self) -> str:
        """The fix as hosts print it: on one line, without the final period."""
        return " ".join(map(_one_line, self.fix)).removesuffix(".")


def _one_line(option: FixOption) -> str:
    """Format a fix option on one line, as hosts print it."""
    *first, last = (ON_ONE_LINE.get(action, str(action)) for action in option.actions)
    steps = f"{', '.join(first)}, then {last}" if first else last
    text = sentence(f"If {option.when}, {steps}" if option.when else steps)
    return f"{text} {option.note}" if option.note else text


def _by_hand(task: str, text: str, when: str = "", note: str = "") -> FixOption:
    return fix_option(ByHand(task=task, text=text), when=when, note=note)


def _set_key(key: str, value: str, when: str = "", note: str = "") -> FixOption:
    correct = ByHand(task=f"correct_backup_{key}", text=f"set backup.{key} to {value}")
    return fix_option(correct, UP, when=when, note=note)


def _correct_clock(when: str = "") -> FixOption:
    return _by_hand("correct_clock", "correct the clock of the host, or that of the store", when)


ON_A_HOST = "on the host of a member, run as root"
NEW_PATH = "a new path"
MOUNT = _by_hand("mount_store", "mount the directory of the store on the host")
WRONG_PLACE = _set_key("store", "the right address", "the address is wrong")
PUT_BACK = _by_hand("put_back_store_files", "put the files back", "you have a copy of the store")
NO_COPY = _set_key("store", NEW_PATH, "you have no copy")
UNLOCK = _by_hand(
    "unlock_store",
    with_commands(ON_A_HOST, f"{BIN}/unlock"),
    "no restic uses the store on any machine",
)
REPAIR = _by_hand("repair_store", with_commands(ON_A_HOST, f"{BIN}/repair"))
ON_ONE_LINE: dict[Action, str] = {
    UP: "run 'pulumi up'",
    UNLOCK.actions[0]: f"run '{BIN}/unlock' on the host of a member",
    REPAIR.actions[0]: f"run '{BIN}/repair' on the host of a member",
}
# `config` and keys/ are the oldest files, so such a rule deletes them first.
EXPIRED = fix_option(
    ByHand(task="remove_expiry_rule", text="remove that rule or job"),
    *NO_COPY.actions,
    when="a lifecycle rule or a cleanup job deletes old files in the store",
    note="It destroys all backups, also at a new path.",
)
CAUSES = (
    StoreCause(
        "password",
        "wrong password",
        "the password of this stack does not open the repository in the backup store",
        (
            _set_key(
                "password",
                "the password on their recovery page",
                "it has the backups of a former stack",
            ),
            EXPIRED,
            _set_key("store", NEW_PATH, "you do not need these backups"),
            _by_hand(
                "put_back_store_files",
                "put them back from a copy of the store",
                "the files in keys/ are lost",
            ),
        ),
    ),
    StoreCause(
        "unmounted",
        "is not on a mounted file system",
        "the backup store is not mounted",
        (MOUNT, _set_key("store", "another place", "there is nothing to mount")),
    ),
    StoreCause(
        "no_bucket",
        "specified bucket does not exist",
        "the bucket of the backup store does not exist",
        (
            _set_key("store", "the right bucket", "its name is wrong"),
            _set_key("store", NEW_PATH, "somebody deleted it"),
        ),
    ),
    StoreCause(
        "no_repository",
        "config.*(no such file or directory|[Ff]ile does not exist|specified key does not exist)",
        "the backup store has no repository",
        # With the same path, `pulumi up` sees no change, and creates no repository.
        (
            _by_hand(
                "mount_store",
                "mount it",
                "the disk with the repository is not mounted on the store",
            ),
            _by_hand("put_back_store_files", "put it back", "it was moved, or you have a copy"),
            EXPIRED,
            _set_key("store", NEW_PATH, "somebody deleted the repository"),
        ),
    ),
    StoreCause(
        "damaged_config",
        "config or key .* is damaged|config file has zero size",
        "the file 'config' of the backup store, or a file in keys/, is damaged",
        (PUT_BACK, NO_COPY),
    ),
    StoreCause(
        "damaged_lock", "invalid lock file", "the backup store has a damaged lock", (UNLOCK,)
    ),
    StoreCause(
        "damaged",
        "verification failed$|invalid data returned",
        "the backup store has a damaged file",
        (REPAIR,),
    ),
    StoreCause(
        "host_key",
        "Host key verification failed",
        "the backup store has another SSH host key than backup.host_key",
        (_set_key("host_key", "the key that the console of the store shows"),),
    ),
    StoreCause(
        "no_sftp",
        "subsystem request failed",
        "the SSH server of the backup store offers no SFTP",
        (_by_hand("enable_sftp", "turn on 'Subsystem sftp' in sshd_config of the store"),),
    ),
    StoreCause(
        "proxy_login",
        "Proxy Authentication Required",
        "the backup store cannot be reached, because backup.proxy wants a login from this host",
        (
            _by_hand(
                "open_proxy", "let the proxy accept the addresses of the hosts without a login"
            ),
        ),
    ),
    StoreCause(
        "proxy",
        "proxyconnect",
        "the backup store cannot be reached through backup.proxy",
        (
            _by_hand("bring_back_proxy", "make the proxy reachable"),
            _set_key("proxy", "the right URL", "its URL is wrong"),
        ),
    ),
    StoreCause(
        "region",
        "region.*is wrong",
        "the backup store is in another region",
        (_set_key("region", "the region of the bucket"),),
    ),
    StoreCause(
        "clock",
        "difference between the request time and the (current|server)",
        "the backup store refuses requests, because its clock and that of the host differ",
        (_correct_clock(),),
    ),
    StoreCause(
        "login",
        r"Permission denied \(|Access Key| signature ",
        "the backup store refuses backup.credentials",
        (_set_key("credentials", "a login that the store accepts"),),
    ),
    StoreCause(
        "no_delete",
        r"Remove\(<.*([Dd]enied|not permitted|Forbidden|WORM|still there)",
        "the backup store forbids deleting, so old backups and locks pile up",
        (
            _by_hand(
                "allow_deleting",
                "let the login of the store delete files",
                note="To protect backups, use versions or snapshots of the store.",
            ),
        ),
    ),
    StoreCause(
        "denied",
        # An answer to HEAD has no text. So restic reports every 403 as this, also a wrong clock.
        "Access Denied",
        "the backup store denies access",
        (
            _set_key("credentials", "a login that can read, write and delete in the bucket"),
            _correct_clock("the login has these rights"),
        ),
    ),
    StoreCause(
        "unknown_authority",
        "x509: certificate signed by unknown authority",
        "the host does not trust the certificate of the backup store",
        (_set_key("ca", "the certificate of the authority that has signed it"),),
    ),
    StoreCause(
        "certificate_dates",
        "x509: certificate has expired or is not yet valid",
        "the certificate of the backup store is not valid at the time of the host",
        (
            _by_hand(
                "renew_store_certificate",
                "renew the certificate of the store",
                "the current time is right",
            ),
            _by_hand("correct_clock", "correct the clock of the host", "it is wrong"),
        ),
    ),
    StoreCause(
        "certificate_name",
        "x509: (certificate is valid for|certificate is not valid for any names"
        "|cannot validate certificate for)",
        "the certificate of the backup store is not for the name in backup.store",
        (_set_key("store", "a name that the certificate has"),),
    ),
    StoreCause(
        "no_tls",
        "does not look like a TLS handshake|HTTP response to HTTPS client",
        "the backup store does not use TLS at this port",
        (_set_key("store", "the port at which the store uses TLS"),),
    ),
    StoreCause(
        "name",
        "dial tcp: lookup |Could not resolve hostname",
        "the host cannot resolve the name of the backup store",
        (_by_hand("repair_dns", "repair the name resolution of the host"), WRONG_PLACE),
    ),
    StoreCause(
        "refused",
        "[Cc]onnection refused",
        "the backup store refuses the connection",
        (
            _by_hand(
                "bring_back_store", "start the server of the store, and open its port for the hosts"
            ),
            WRONG_PLACE,
        ),
    ),
    StoreCause(
        "unreachable",
        "[Nn]o route to host|[Nn]etwork is unreachable|[Hh]ost is down"
        "|timed out|timeout$|^no answer within",
        "the backup store does not answer",
        (_by_hand("bring_back_store", "make the store reachable from the hosts"), WRONG_PLACE),
    ),
    StoreCause(
        "stale_mount",
        "stale (NFS )?file handle|transport endpoint is not connected",
        "the mount of the backup store has lost its server",
        (
            _by_hand(
                "mount_store", "unmount the directory of the store on the host, and mount it again"
            ),
        ),
    ),
    StoreCause(
        "host_full",
        "(restic-temp-pack|/backup/cache).*no space left on device",
        "restic has no space for its own files on the host",
        (_by_hand("free_host", "free up space in the file system of this path"),),
    ),
    StoreCause(
        "full",
        "no space left on device|[Qq]uota exceeded|minimum free (drive|disk) threshold",
        "the backup store is full",
        (
            _by_hand("free_store", "give the store more space"),
            _set_key(
                "keep",
                "fewer backups",
                "that is not possible",
                "To remove them, restic needs a few free MiB.",
            ),
        ),
    ),
    StoreCause(
        "sftp_failure",  # OpenSSH has one answer for a full disk, a read-only disk and more
        "SSH_FX_FAILURE",
        "the SFTP server of the backup store reports an error, but no reason",
        (
            _by_hand(
                "check_store_disk",
                "make sure that the file system of the store has free space and can be written",
            ),
        ),
    ),
    StoreCause(
        "read_only",
        "read-only file system",
        "the backup store is read-only",
        (_by_hand("mount_store", "check the disk of the store, and mount it for writing"),),
    ),
    StoreCause(
        "permission",
        "permission denied",
        "the files of the backup store do not allow access",
        (
            _by_hand(
                "open_store",
                "let the user of the store read and write its directory",
                note="For a mounted directory, this user is root of each host.",
            ),
        ),
    ),
    StoreCause(
        "disk_error",
        "input/output error",
        "a disk or a mount reports errors to restic",
        (
            _by_hand(
                "check_store_disk",
                "check the disk of this path with 'journalctl --dmesg', and repair it",
            ),
        ),
    ),
    StoreCause(
        "locked",
        "already locked",
        "another restic has locked the backup store",
        (fix_option(Wait(until="that restic ends")), UNLOCK),
    ),
)


def causes_table() -> str:
    """Return the known backup store failures as TSV lines: name, pattern, problem, advice."""
    return "".join(
        f"{cause.name}\t{cause.pattern}\t{cause.problem}\t{cause.advice}\n" for cause in CAUSES
    )


def cause_named_in(report: str) -> StoreCause | None:
    """Return the known backup store failure that a host's error message names, or None."""
    return next((cause for cause in CAUSES if f"{cause.problem}: " in report), None)


def split_advice(report: str) -> tuple[str, Fix]:
    """Split a host's backup error into its text and its advice as a Fix, which is () if unknown."""
    cause = cause_named_in(report)
    if cause is None:
        return report, ()
    # A host with the files of an earlier release may continue its advice differently.
    first = re.escape(_one_line(cause.fix[0]))
    report = STACK_OPTION.sub("", report)
    return re.sub(rf"\. ({re.escape(cause.advice)}|{first}.*)", "", report), cause.fix
