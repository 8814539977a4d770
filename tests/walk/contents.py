"""The file sets on simulated hosts, whose parts say what they contain, such as the settings "faster-2".

The program names directories after a digest of their content, so all worlds can share what the names stand for.
"""

from collections.abc import Mapping
from functools import cache

from etcd_cluster.state.desired import FileSet
from tests.walk.certificates import authorities_in, common_name, issue_number, signer_of

meanings: dict[str, str] = {}  # of settings, and of the digests of backups and timers
has_gateway: dict[str, bool] = {}  # by settings
certificates: dict[str, Mapping[str, str]] = {}  # the public files of credentials, by their fingerprint


class Contents(FileSet):
    """A file set in plain words. Its credentials are the signing CA, the trusted CAs, and any peculiarities."""

    names: FileSet

    @property
    def id(self) -> str:
        return self.names.id

    @property
    def files(self) -> Mapping[str, str]:
        """The installed certificates, by the names of their files without the ending."""
        return certificates[self.names.credentials.partition("-")[0]]


@cache
def contents_of(names: FileSet) -> Contents:
    fingerprint, dash, variant = names.credentials.partition("-")  # hosts derive the variants "new" and "former"
    files, settings = certificates[fingerprint], meanings[names.settings]
    peers, clients = (sorted({*authorities_in(files[name])}) for name in ("peer-ca", "client-ca"))
    trusted = "+".join(peers) + "-revoked" * (len(clients) < len(peers))
    leaves = "-root" * (common_name(files["tools"]) == "root")
    leaves += f"-leaf{issue_number(files['peer'])}" * bool(issue_number(files["peer"]))
    return Contents(
        release=names.version,
        settings=settings,
        credentials=f"{signer_of(files['peer'])}-{trusted}{leaves}{dash}{variant}",
        restart=f"{names.version}-{settings}-{trusted}{'-new' * (variant == 'new')}-{has_gateway[names.settings]}",
        names=names,
    )


def wanted_files(file_sets: Mapping[str, FileSet]) -> Contents | None:
    """Return what the members are meant to run, or None if no host has received that yet."""
    installed = (one for one in file_sets.values() if one.credentials.partition("-")[0] in certificates)
    return next((contents_of(one) for one in installed if one.settings in meanings), None)
