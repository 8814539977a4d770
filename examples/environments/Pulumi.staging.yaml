# Runs each change before production. Write your own addresses and host keys.
config:
  etcd-cluster:name: staging
  etcd-cluster:release:
    version: 3.6.18
    directory: releases/3.6.18 # yours: etcd, etcdctl, etcdutl and SHA256SUMS
  etcd-cluster:settings:
    watch_progress_notify_interval: 5s # for Kubernetes
  etcd-cluster:members:
    s1: {kind: ssh, address: 192.0.2.11, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICIOdgnEpJUM3yYf6YrOcoi2/wo+JdG3fDxbyKWhKbOv}
