# A cluster in Pulumi YAML. docs/component.md explains it. Write your own addresses and host keys, then run:
#   pulumi install
#   pulumi config set --secret private_key < KEYFILE
#   pulumi up
name: etcd-in-yaml
description: An etcd cluster on three existing hosts
runtime: yaml
packages:
  etcd-cluster: ../../plugin
config:
  private_key: {type: string, secret: true}
resources:
  main:
    type: etcd-cluster:Cluster
    properties: # the keys of docs/configuration.md
      release:
        version: 3.6.18
        directory: releases/3.6.18 # with etcd, etcdctl, etcdutl and SHA256SUMS
      members: # an address or a host key can also be the output of another resource, such as ${vm.address}
        m1: {kind: ssh, address: <address of m1>, host_key: <host key of m1>}
        m2: {kind: ssh, address: <address of m2>, host_key: <host key of m2>}
        m3: {kind: ssh, address: <address of m3>, host_key: <host key of m3>}
      ssh:
        private_key: ${private_key}
      settings:
        quota: 4GiB
        snapshot_count: 20000
outputs:
  endpoints: ${main.endpoints}
  kubeadm_external_etcd: ${main.kubeadm_external_etcd}
