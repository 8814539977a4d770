# Runs each change before production. Write your own addresses and host keys.
config:
  etcd-cluster:name: staging
  etcd-cluster:release:
    version: 3.6.18
    directory: releases/3.6.18 # yours: etcd, etcdctl, etcdutl and SHA256SUMS
  etcd-cluster:settings:
    watch_progress_notify_interval: 5s # for Kubernetes
  etcd-cluster:members:
    s1: {kind: ssh, address: 192.0.2.11, host_key: <host key of s1>}
