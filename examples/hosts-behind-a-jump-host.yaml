# Three existing hosts without internet, behind a jump host. The SSH user can run sudo without a password, and its key is in
# your SSH agent. Copy this file to Pulumi.<stack>.yaml, and write your own addresses, host keys and release.
config:
  etcd-cluster:name: prod
  etcd-cluster:release: {version: 3.6.18, directory: releases/3.6.18}
  etcd-cluster:ssh:
    jump: {address: 198.51.100.9, user: ops, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICIOdgnEpJUM3yYf6YrOcoi2/wo+JdG3fDxbyKWhKbOv}
  etcd-cluster:members:
    m1: {kind: ssh, address: 10.30.0.11, user: ops, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDlIW4qOEWSIU91uQRCjHEcMjeo7AULrJRUp0o6lNzDc}
    m2: {kind: ssh, address: 10.30.0.12, user: ops, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMNdMGWQRzJEq5IEWwxmv1XWhfQapmOpdEPl6kRUDmDU}
    m3: {kind: ssh, address: 10.30.0.13, user: ops, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKsP2ys7HF5QY3ggurJ5BL92VNVMwjofjpDB5oSzXrwR}
