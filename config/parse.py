"""Parses a stack configuration into a ClusterSpec, or reports all its errors at once."""

import json
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import replace

from pydantic import ValidationError

from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.backup import BackupConfig
from etcd_cluster.config.command_line import (
    flat_path_violations,
    is_flat_path,
    split_name_violations,
)
from etcd_cluster.config.errors import InvalidConfigError, Violation
from etcd_cluster.config.files import Files, LocalFiles, published_checksum_of
from etcd_cluster.config.hosts import Image
from etcd_cluster.config.lengths import depth_violations, length_violations
from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.config.partial import Draft, parse_draft
from etcd_cluster.config.release import ReleaseSource
from etcd_cluster.config.rules import (
    access,
    accounts,
    backup,
    client_hosts,
    images,
    logins,
    membership,
    names,
    network,
    releases,
    settings,
)
from etcd_cluster.config.schema import Configuration
from etcd_cluster.config.spec import BackupSpec, ClusterSpec, ImageSpec, ReleaseSpec, ResticSpec
from etcd_cluster.config.spelling import normalize_mapping
from etcd_cluster.config.validation_errors import value_violations
from etcd_cluster.etcd import members
from etcd_cluster.etcd.firewall import Networks

Rule = Callable[[Draft], Iterator[Violation]]
TEXT_KEYS = {"name", "restored_cluster", "adopt"}  # never numbers, even if they have only digits
RULES: tuple[Rule, ...] = (
    *membership.RULES,
    *names.RULES,
    *network.RULES,
    *releases.RULES,
    *images.RULES,
    *settings.RULES,
    *access.RULES,
    *logins.RULES,
    *accounts.RULES,
    *backup.RULES,
    *client_hosts.RULES,
)
ALWAYS_HIDDEN = ("ssh", "backup")  # a misspelled key below these may hold a secret


def parse(
    raw: Mapping[str, object],
    *,
    stack: str = "dev",
    arguments_of: str = "",
    secrets: Iterable[str] = (),
    files: Files | None = None,
) -> ClusterSpec:
    """Validate a configuration and return its ClusterSpec, or raise InvalidConfigError.

    `raw` contains the keys without their namespace. If they are a component's arguments and not
    from the stack file, `arguments_of` names that component in errors. `secrets` lists the
    top-level keys that are encrypted.
    """
    if violations := list(depth_violations(raw)):
        raise _config_error(stack, arguments_of, violations)
    raw = normalize_mapping(raw, Configuration)
    files = files or LocalFiles()
    secrets = frozenset(secrets)
    violations = list(length_violations(raw))
    if violations:
        raise _config_error(stack, arguments_of, violations)
    typed_wrong = []
    if not arguments_of:
        typed_wrong = [*flat_path_violations(raw, secrets), *split_name_violations(raw)]
        raw = {key: value for key, value in raw.items() if not is_flat_path(key)}
    configuration, violations = _validate_values(raw, hidden_keys={*ALWAYS_HIDDEN, *secrets})
    violations += typed_wrong
    draft = parse_draft(raw, files=files, secrets=secrets)
    for rule in RULES:
        violations += rule(draft)
    if configuration is None or violations:
        raise _config_error(stack, arguments_of, violations)
    return _cluster_spec(configuration, files)


def _config_error(stack: str, call: str, violations: list[Violation]) -> InvalidConfigError:
    if call:
        return InvalidConfigError(call, violations)
    with_namespace = [replace(one, key=f"{NAMESPACE}:{one.key}") for one in violations]
    return InvalidConfigError(f"Pulumi.{stack}.yaml", with_namespace)


def decode_config(texts: Mapping[str, str]) -> dict[str, object]:
    """Decode Pulumi's configuration strings as JSON where possible. TEXT_KEYS stay strings."""
    values: dict[str, object] = {}
    for key, text in texts.items():
        values[key] = text if key in TEXT_KEYS else decode_value(text)
    return values


def decode_value(text: str) -> object:
    """Decode a configuration value as JSON, or return it unchanged if it is not JSON."""
    try:
        return json.loads(text)
    except ValueError, RecursionError:
        return text


def _validate_values(
    raw: Mapping[str, object], hidden_keys: set[str]
) -> tuple[Configuration | None, list[Violation]]:
    try:
        return Configuration.model_validate_json(json.dumps(raw)), []
    except ValidationError as error:
        return None, list(value_violations(error, Configuration, hidden_keys))


def _cluster_spec(configuration: Configuration, files: Files) -> ClusterSpec:
    certificates = configuration.certificates.with_leaf_validity()
    configuration = copy_with(configuration, certificates=certificates)
    image = image_spec(configuration.image, files) if configuration.image else None
    backups = backup_spec(configuration.backup, files) if configuration.backup else None
    return ClusterSpec(
        configuration=configuration,
        name=configuration.name,
        release=release_spec(configuration.release, files),
        members=configuration.members,
        hypervisors=configuration.hypervisors,
        image=image,
        machine=configuration.machine,
        networks=Networks(
            client=tuple(map(str, configuration.client_networks)),
            metrics=tuple(map(str, configuration.metrics_networks)),
            opens_host=configuration.open_firewall,
        ),
        ports=members.Ports(**dict(configuration.ports)),
        settings=configuration.settings,
        profile=configuration.profile,
        certificates=certificates.with_clients(configuration.clients),
        clients=configuration.clients,
        root_tools=configuration.authentication is not None,
        limits=configuration.limits,
        restored_cluster=configuration.restored_cluster,
        adopt=configuration.adopt,
        backup=backups,
    )


def release_spec(source: ReleaseSource, files: Files) -> ReleaseSpec:
    """Build the ReleaseSpec, reading checksums from local checksum files where needed."""
    checksums = files.checksums(source.directory, releases.BINARIES) if source.directory else None
    return ReleaseSpec(
        version=source.version,
        directory=source.directory,
        checksums=checksums or {},
        archive=source.archive,
        url=source.url,
        sha256=releases.archive_checksum(source, files),
        pushed=source.url is None or source.delivery == "push",
        downgrade=source.downgrade or "",
    )


def backup_spec(source: BackupConfig, files: Files) -> BackupSpec:
    """Build the BackupSpec, reading the CA certificate and restic's checksum from files."""
    restic = source.restic
    return BackupSpec(
        store=source.store,
        credentials=source.credentials,
        password=source.password,
        host_key=source.host_key,
        ca=backup.read_certificates(source.ca, files) if source.ca else "",
        region=source.region,
        bucket_lookup=source.bucket_lookup,
        proxy=source.proxy,
        restic=ResticSpec(
            archive=restic.archive,
            url=restic.url,
            sha256=releases.archive_checksum(restic, files),
            pushed=restic.url is None or restic.delivery == "push",
        ),
        every=source.every,
        keep=source.keep,
        read_only=source.read_only,
        before_destroy=source.before_destroy,
    )


def image_spec(image: Image, files: Files) -> ImageSpec:
    """Build the ImageSpec, reading checksums from local checksum files where needed."""
    checksums = {}
    for name, (source, sha256) in images.image_files(image).items():
        if source is not None:
            checksums[name] = sha256 or published_checksum_of(source, files) or ""
    return ImageSpec(
        source=image.source,
        checksum=checksums["source"],
        kernel=image.kernel,
        kernel_checksum=checksums.get("kernel", ""),
        initrd=image.initrd,
        initrd_checksum=checksums.get("initrd", ""),
        cmdline=image.cmdline,
    )
