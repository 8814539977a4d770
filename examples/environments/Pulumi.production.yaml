# Takes changes from staging: etcd-cluster promote --from staging --to production
config:
  etcd-cluster:name: production
  etcd-cluster:release:
    version: 3.6.18
    directory: releases/3.6.18 # yours: etcd, etcdctl, etcdutl and SHA256SUMS
  etcd-cluster:settings:
    watch_progress_notify_interval: 5s # for Kubernetes
    quota: 4GiB # more than staging, which is smaller
  etcd-cluster:promotion:
    from: staging
    healthy_for: 24h
    except: [settings.quota]
  etcd-cluster:members:
    m1: {kind: ssh, address: 192.0.2.21, host_key: <host key of m1>}
    m2: {kind: ssh, address: 192.0.2.22, host_key: <host key of m2>}
    m3: {kind: ssh, address: 192.0.2.23, host_key: <host key of m3>}
