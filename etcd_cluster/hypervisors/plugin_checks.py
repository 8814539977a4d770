"""Explains why Pulumi's libvirt plugin cannot connect although virsh can. Pure.

The messages and their causes are in libvirt/uri of terraform-provider-libvirt 0.8.
"""

from collections.abc import Iterator
from urllib.parse import parse_qs, urlsplit

from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.hypervisors.virsh import is_over_ssh
from etcd_cluster.hypervisors.work import HypervisorWork
from etcd_cluster.preflight.finding import Finding, error, warning

LOGIN_ERRORS = ("unable to authenticate", "could not configure SSH authentication")
KNOWN_HOSTS_ERRORS = ("failed to read ssh known hosts", "key is unknown")
REMOTE_SOCKET = "libvirt on the remote host"
SOCKET = with_commands(
    "the plugin connects only to /var/run/libvirt/libvirt-sock, and the user needs access to it. "
    "If the hypervisor has modular daemons, as Fedora and Enterprise Linux do, run there",
    "sudo systemctl enable --now virtproxyd.socket",
)
SESSION = (
    "the plugin does not find the socket of a session. Replace /session with /system in `uri`. "
    "To keep the session, append ?socket=PATH to `uri`, with the full path of libvirt-sock or "
    "virtqemud-sock in $XDG_RUNTIME_DIR/libvirt or ~/.cache/libvirt on the hypervisor"
)
SSH_FIXES = {
    ("bastion host",): (
        "the plugin logs in to a jump host as the user of `uri`. Set ProxyJump in ~/.ssh/config to "
        "a single host name without a user or a port, and allow that login"
    ),
    LOGIN_ERRORS: (
        "write the user into `uri`, because the plugin ignores User in ~/.ssh/config. Then add "
        "the key to your SSH agent, or append ?sshauth=privkey&keyfile=PATH to `uri` for a key "
        "without a passphrase"
    ),
    KNOWN_HOSTS_ERRORS: (
        "the plugin reads one known_hosts file, takes UserKnownHostsFile literally, and ignores "
        "HostKeyAlias. Add the host key to ~/.ssh/known_hosts under the real name of the host, "
        "and append ?knownhosts=$HOME/.ssh/known_hosts to `uri`"
    ),
    ("key mismatch",): (
        "the plugin asks for the ed25519 host key, or else for the RSA key. "
        "Add that key to ~/.ssh/known_hosts, also if the file has another key of the host"
    ),
    ("no common algorithm",): (
        "the plugin misreads a HostKeyAlgorithms that starts with +, - or ^. "
        "In ~/.ssh/config, write the complete list for this host, such as ssh-ed25519,rsa-sha2-512"
    ),
    (REMOTE_SOCKET,): f"{SOCKET}Its sshd must allow the forwarding of sockets",
}
ROUTE = (
    "the plugin ignores ProxyCommand, and all of ~/.ssh/config if that has a Match line. "
    "Write a name or an address into `uri` that this machine reaches directly or with ProxyJump"
)


def is_error_of(plugin_error: str, texts: tuple[str, ...]) -> bool:
    """Return whether the plugin's error message contains one of these texts."""
    return any(text in plugin_error for text in texts)


def check_plugin(work: HypervisorWork, plugin_error: str | None) -> Iterator[Finding]:
    """Report if Pulumi's libvirt plugin cannot connect, or is missing (`plugin_error` is None)."""
    place = urlsplit(work.spec.uri)
    if plugin_error is None:
        found = "the connection of Pulumi's libvirt plugin was not checked: it is not installed"
        yield warning(
            "plugin", found, f"run {quoted_pulumi('preview')}, which installs and checks it"
        )
    elif plugin_error:
        found = f"virsh connects, but Pulumi's libvirt plugin does not ({plugin_error})"
        yield error("plugin", found, _fix(work.spec.uri, plugin_error))
    elif place.path == "/session" and "socket" not in parse_qs(place.query):
        # The system daemon accepts this URI. Only for root is it also the daemon of virsh.
        found = "Pulumi's libvirt plugin creates the VMs in the system daemon, not in the session"
        yield warning("plugin", found, SESSION)


def _fix(uri: str, plugin_error: str) -> str:
    if urlsplit(uri).path == "/session" and (not is_over_ssh(uri) or REMOTE_SOCKET in plugin_error):
        return SESSION
    fixes = (fix for texts, fix in SSH_FIXES.items() if is_error_of(plugin_error, texts))
    return next(fixes, ROUTE) if is_over_ssh(uri) else SOCKET
