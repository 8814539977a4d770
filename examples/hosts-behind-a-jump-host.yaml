# Three existing hosts without internet, behind a jump host. The SSH user can run sudo without a password, and its key is in
# your SSH agent. Copy this file to Pulumi.<stack>.yaml, and write your own addresses, host keys and release.
config:
  etcd-cluster:name: prod
  etcd-cluster:release: {version: 3.6.18, directory: releases/3.6.18}
  etcd-cluster:ssh:
    jump: {address: 198.51.100.9, user: ops, host_key: <host key of the jump host>}
  etcd-cluster:members:
    m1: {kind: ssh, address: 10.30.0.11, user: ops, host_key: <host key of m1>}
    m2: {kind: ssh, address: 10.30.0.12, user: ops, host_key: <host key of m2>}
    m3: {kind: ssh, address: 10.30.0.13, user: ops, host_key: <host key of m3>}
