# Three members on existing hosts. The other examples with existing hosts change this file.
config:
  etcd-cluster:name: prod
  etcd-cluster:release: {version: 3.6.18, directory: releases/3.6.18}
  etcd-cluster:members:
    m1: {kind: ssh, address: 10.30.0.11, host_key: <host key of m1>}
    m2: {kind: ssh, address: 10.30.0.12, host_key: <host key of m2>}
    m3: {kind: ssh, address: 10.30.0.13, host_key: <host key of m3>}
