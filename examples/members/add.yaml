# Two members more than in three.yaml: both hosts are prepared at the same time, then m4 joins, then m5.
config:
  etcd-cluster:name: prod
  etcd-cluster:release: {version: 3.6.18, directory: releases/3.6.18}
  etcd-cluster:members:
    m1: {kind: ssh, address: 10.30.0.11, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICIOdgnEpJUM3yYf6YrOcoi2/wo+JdG3fDxbyKWhKbOv}
    m2: {kind: ssh, address: 10.30.0.12, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDlIW4qOEWSIU91uQRCjHEcMjeo7AULrJRUp0o6lNzDc}
    m3: {kind: ssh, address: 10.30.0.13, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMNdMGWQRzJEq5IEWwxmv1XWhfQapmOpdEPl6kRUDmDU}
    m4: {kind: ssh, address: 10.30.0.14, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKsP2ys7HF5QY3ggurJ5BL92VNVMwjofjpDB5oSzXrwR}
    m5: {kind: ssh, address: 10.30.0.15, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINaF+yeCI2SMXNnb2rHHbF/mY5Cakvbo7Ud6vjoe7FBW}
