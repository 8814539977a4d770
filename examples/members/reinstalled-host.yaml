# The host of m2 was reinstalled, so it has a new host key. m2 is removed, its host is prepared, and m2 joins again.
config:
  etcd-cluster:name: prod
  etcd-cluster:release: {version: 3.6.18, directory: releases/3.6.18}
  etcd-cluster:members:
    m1: {kind: ssh, address: 10.30.0.11, host_key: <host key of m1>}
    m2: {kind: ssh, address: 10.30.0.12, host_key: <new host key of m2>}
    m4: {kind: ssh, address: 10.30.0.14, host_key: <host key of m4>}
