# Three members on existing hosts, which `pulumi up` reaches over SSH. Write your own names, addresses and keys.
# If ssh.private_key is not set, the SSH agent is used. To set it:
#   pulumi config set --secret --path 'etcd-cluster:ssh.private_key' < KEYFILE
config:
  etcd-cluster:name: production
  etcd-cluster:release:
    version: 3.6.18
    url: https://github.com/etcd-io/etcd/releases/download/v3.6.18/etcd-v3.6.18-linux-amd64.tar.gz
    sha256: 2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881 # yours: from SHA256SUMS of the release
    # delivery: push # if the hosts have no internet: this machine downloads the release and uploads it
  etcd-cluster:members:
    m1:
      kind: ssh
      address: 192.0.2.11
      host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICIOdgnEpJUM3yYf6YrOcoi2/wo+JdG3fDxbyKWhKbOv # yours: `ssh-keyscan -t ed25519 192.0.2.11` prints it
    m2: {kind: ssh, address: 192.0.2.12, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDlIW4qOEWSIU91uQRCjHEcMjeo7AULrJRUp0o6lNzDc}
    m3: {kind: ssh, address: 192.0.2.13, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMNdMGWQRzJEq5IEWwxmv1XWhfQapmOpdEPl6kRUDmDU}
  etcd-cluster:settings:
    watch_progress_notify_interval: 5s # for Kubernetes, as kubeadm sets it. In a running cluster, a change restarts the members one at a time
