# Every kind of login can be at a port of this machine.
config:
  etcd-cluster:name: forwarded
  etcd-cluster:release: {version: 3.7.3, directory: releases/3.7.3}
  etcd-cluster:members:
    db1: {kind: ssh, address: 10.89.7.11, ssh_address: 127.0.0.1, port: 2201, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBG4dkYYbxd8TkYYBXb8RRW8yYZ+XkUhpGVBzxvBlpV9}
    db2: {kind: ssh, address: 10.89.7.12, ssh_address: 127.0.0.1, port: 2202, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBEREREREREREREREREREREREREREREREREREREREREX}
    db3:
      kind: ssh
      address: 10.89.7.13
      host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICIiIiIiIiIiIiIiIiIiIiIiIiIiIiIiIiIiIiIiIiIi
      jump: {address: "::1", port: 2201, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBG4dkYYbxd8TkYYBXb8RRW8yYZ+XkUhpGVBzxvBlpV9}
  etcd-cluster:clients:
    patroni:
      directory: /etc/patroni/etcd
      hosts:
        pg1: {address: 127.0.0.1, port: 2202, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBEREREREREREREREREREREREREREREREREREREREREX}
