# Two members more than in three.yaml: both hosts are prepared at the same time, then m4 joins, then m5.
config:
  etcd-cluster:name: prod
  etcd-cluster:release: {version: 3.6.18, directory: releases/3.6.18}
  etcd-cluster:members:
    m1: {kind: ssh, address: 10.30.0.11, host_key: <host key of m1>}
    m2: {kind: ssh, address: 10.30.0.12, host_key: <host key of m2>}
    m3: {kind: ssh, address: 10.30.0.13, host_key: <host key of m3>}
    m4: {kind: ssh, address: 10.30.0.14, host_key: <host key of m4>}
    m5: {kind: ssh, address: 10.30.0.15, host_key: <host key of m5>}
