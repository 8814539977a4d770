# Three members on existing hosts, which `pulumi up` reaches over SSH. Replace each <placeholder>.
# It logs in with your own SSH keys.
config:
  etcd-cluster:name: production
  etcd-cluster:release:
    version: 3.6.18
    url: https://github.com/etcd-io/etcd/releases/download/v3.6.18/etcd-v3.6.18-linux-amd64.tar.gz
    sha256: <checksum from SHA256SUMS of the release>
    # delivery: push # if the hosts have no internet: this machine downloads the release and uploads it
  etcd-cluster:members:
    m1:
      kind: ssh
      address: <address of m1>
      host_key: <host key of m1> # `ssh-keyscan -t ed25519 ADDRESS` prints it
    m2: {kind: ssh, address: <address of m2>, host_key: <host key of m2>}
    m3: {kind: ssh, address: <address of m3>, host_key: <host key of m3>}
  etcd-cluster:settings:
    watch_progress_notify_interval: 5s # for Kubernetes, as kubeadm sets it. In a running cluster, a change restarts the members one at a time
