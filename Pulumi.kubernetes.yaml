# Three members and one control plane node of Kubernetes, on existing hosts. See docs/kubernetes.md.
# `make kubernetes` creates four container machines in the lab, and uses a copy of this file with their addresses and keys.
config:
  etcd-cluster:name: kubernetes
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
  etcd-cluster:clients:
    apiserver:
      kind: kubeadm
      update_kubeadm_config: true
      hosts:
        m4:
          address: 192.0.2.14
          host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKsP2ys7HF5QY3ggurJ5BL92VNVMwjofjpDB5oSzXrwR
