# shellcheck shell=bash
# Hardened hosts and some containers allow no user namespaces. There, systemd starts no unit with
# PrivateUsers=yes.

has_user_namespaces() { unshare --map-root-user true 2>/dev/null; }
