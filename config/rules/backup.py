"""Validation rules for backups: the store's credentials, the restic binary and retention."""

import re
from collections.abc import Iterator

from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.config.backup import BackupConfig
from etcd_cluster.config.errors import HIDDEN, Violation, format_value
from etcd_cluster.config.files import Files
from etcd_cluster.config.namespace import set_secret_command
from etcd_cluster.config.partial import Draft, has_valid
from etcd_cluster.config.rules.access import check_usable_key
from etcd_cluster.config.rules.releases import check_archive, check_download

STORE_KINDS = {"s3:": "an S3 server", "sftp:": "an SFTP server", "/": "a directory"}
STORES_OF_KEY = {
    "credentials": ("s3:", "sftp:"),
    "host_key": ("sftp:",),
    "ca": ("s3:",),
    "region": ("s3:",),
    "bucket_lookup": ("s3:",),
    "proxy": ("s3:",),
}
FIX_IF_MISSING = {
    "credentials": "set it as a secret",
    "host_key": with_commands(
        "write the server's SSH host key, after you have compared it with the key on the server's "
        "console. To print it, run on a machine that can reach the server",
        "ssh-keyscan -t ed25519 HOST",
    ),
}
BEGIN, END = "-----BEGIN CERTIFICATE-----", "-----END CERTIFICATE-----"


def check_login_keys(draft: Draft) -> Iterator[Violation]:
    """Check that `backup` has the keys that its store type needs, and none for other types."""
    if not has_valid(draft.backup, "store", *STORES_OF_KEY):
        return
    kind = _store_kind(draft.backup)
    for key, kinds in STORES_OF_KEY.items():
        is_set = getattr(draft.backup, key) is not None
        if not is_set and kind in kinds and key in FIX_IF_MISSING:
            yield Violation(
                key=f"backup.{key}",
                value=None,
                problem=f"is missing for {STORE_KINDS[kind]}",
                fix=FIX_IF_MISSING[key],
                commands=(_set_credentials_command(),) if key == "credentials" else (),
            )
        elif is_set and kind not in kinds:
            yield Violation(
                key=f"backup.{key}",
                value=HIDDEN,
                problem=f"cannot be used, because the store is {STORE_KINDS[kind]}",
                fix=f"remove backup.{key}, or correct backup.store",
            )


def check_credentials(draft: Draft) -> Iterator[Violation]:
    """Check that `backup.credentials`, if set, is a secret and has the store type's format."""
    if not has_valid(draft.backup, "store", "credentials") or draft.backup.credentials is None:
        return
    key = "backup.credentials"
    secret = draft.backup.credentials
    if "backup" not in draft.secrets:
        yield Violation(
            key=key,
            value=HIDDEN,
            problem="is not a secret: "
            "everyone who can read the stack's file can write to the backup store",
            fix="create new credentials, and set them as a secret",
            commands=(_set_credentials_command(),),
        )
    kind = _store_kind(draft.backup)
    if kind == "sftp:":
        yield from check_usable_key(key, secret, _set_credentials_command())
    elif kind == "s3:" and not re.fullmatch(r"[^\s:]+:\S+\n", secret.get_secret_value()):
        yield Violation(
            key=key,
            value=HIDDEN,
            problem="does not have the format of S3 credentials",
            fix="write the ID of the access key, a colon, and the secret access key",
        )


def check_password(draft: Draft) -> Iterator[Violation]:
    """Check that the backup password is stored as a secret."""
    if not has_valid(draft.backup, "password") or draft.backup.password is None:
        return
    if "backup" not in draft.secrets:
        yield Violation(
            key="backup.password",
            value=HIDDEN,
            problem="is not a secret: "
            "everyone who can read the stack's file and the store can read all data",
            fix="set it as a secret",
            commands=(set_secret_command("backup", "password"),),
        )


def check_authority(draft: Draft) -> Iterator[Violation]:
    """Check that `backup.ca` is a PEM certificate or a file that contains one."""
    if not has_valid(draft.backup, "ca") or draft.backup.ca is None:
        return
    if not read_certificates(draft.backup.ca, draft.files):
        yield Violation(
            key="backup.ca",
            value=format_value(draft.backup.ca),
            problem="is neither a certificate in PEM format nor a file with one",
            fix="correct the path, "
            "or write the certificate with its lines BEGIN CERTIFICATE and END CERTIFICATE",
        )


def check_restic(draft: Draft) -> Iterator[Violation]:
    """Check that `backup.restic` sets exactly one of `archive` and `url`, with a checksum."""
    if not has_valid(draft.backup, "restic"):
        return
    restic = draft.backup.restic
    if len(restic.sources) == 1:
        yield from check_archive("backup.restic", restic, draft.files)
    else:
        problem = "has no archive and no url"
        if restic.sources:
            problem = "has archive and url, but needs only one of them"
        fix = "set archive to upload a local file, or set url for a download"
        yield Violation(key="backup.restic", value=None, problem=problem, fix=fix)
    yield from check_download("backup.restic", restic)


def check_thinning(draft: Draft) -> Iterator[Violation]:
    """Check that `keep.within` is set whenever `hourly`, `daily` or `weekly` is.

    Otherwise its default would keep every backup of the last 30 days as well.
    """
    keep = draft.backup.keep if has_valid(draft.backup, "keep") else None
    if keep and keep.thinning and "within" not in keep.model_fields_set:
        yield Violation(
            key="backup.keep.within",
            value=None,
            problem=f"is missing, so {min(keep.thinning)} would remove no backup "
            "of the last 30 days",
            fix="write the age up to which all backups are kept, for example 6h",
        )


def read_certificates(text_or_path: str, files: Files) -> str:
    """Return the PEM certificates in this text or in the file it names, or an empty string."""
    text = text_or_path if "-----BEGIN" in text_or_path else files.text(text_or_path)
    between = text.partition(BEGIN)[2].rpartition(END)[0]
    return f"{BEGIN}{between}{END}\n" if between else ""


def _store_kind(backup: BackupConfig) -> str:
    return next(kind for kind in STORE_KINDS if backup.store.startswith(kind))


RULES = (
    check_login_keys,
    check_credentials,
    check_password,
    check_authority,
    check_restic,
    check_thinning,
)


def _set_credentials_command() -> str:
    return f"{set_secret_command('backup', 'credentials')} < FILE"
