# shellcheck shell=bash
# Installs nftables on a VM whose image does not have it. Safe to run again.
source "$LIBRARY/errors.sh"
source "$LIBRARY/packages.sh"

install_nftables() {
  local manager reason other_image="set 'image' to an image that has nftables"
  if command -v nft >/dev/null; then return; fi
  manager=$(package_manager) ||
    fail "nftables is not installed, and this VM has no apt or dnf: $other_image. \
Then run the command again"
  # sshd starts before cloud-init has configured the mirrors.
  timeout 300 cloud-init status --wait </dev/null &>/dev/null || true
  # apt installs nothing after a killed installation.
  [[ "$manager" != apt ]] ||
    DEBIAN_FRONTEND=noninteractive dpkg --configure --pending </dev/null &>/dev/null || true
  reason=$(install_package nftables) ||
    fail "$manager could not install nftables: $reason. Make the package mirror reachable: \
the VM needs 'gateway' and 'nameservers' in its entry of 'hypervisors'. \
If Docker or ufw runs on the hypervisor, set firewall_backend = \"iptables\" in \
/etc/libvirt/network.conf there, and restart libvirt. If there is no mirror, $other_image. Then run the command again"
}
