# Five members on existing hosts, which are reached over SSH. Write your own addresses and host keys.
# `make up STACK=hosts` creates five container machines in the lab, and uses a copy of this file with their addresses and keys.
# It logs in with your own SSH keys.
config:
  etcd-cluster:name: hosts
  etcd-cluster:release:
    version: 3.6.18
    directory: .cache/release/3.6.18
  etcd-cluster:members:
    m1:
      kind: ssh
      address: 192.0.2.11
      host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICIOdgnEpJUM3yYf6YrOcoi2/wo+JdG3fDxbyKWhKbOv
    m2:
      kind: ssh
      address: 192.0.2.12
      host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDlIW4qOEWSIU91uQRCjHEcMjeo7AULrJRUp0o6lNzDc
    m3:
      kind: ssh
      address: 192.0.2.13
      host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMNdMGWQRzJEq5IEWwxmv1XWhfQapmOpdEPl6kRUDmDU
    m4:
      kind: ssh
      address: 192.0.2.14
      host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKsP2ys7HF5QY3ggurJ5BL92VNVMwjofjpDB5oSzXrwR
    m5:
      kind: ssh
      address: 192.0.2.15
      host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINaF+yeCI2SMXNnb2rHHbF/mY5Cakvbo7Ud6vjoe7FBW
  etcd-cluster:settings:
    watch_progress_notify_interval: 5s # for Kubernetes, as kubeadm sets it
