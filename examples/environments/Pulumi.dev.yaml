# One VM on this machine, for experiments.
config:
  etcd-cluster:name: dev
  etcd-cluster:release:
    version: 3.6.18
    directory: releases/3.6.18 # yours: etcd, etcdctl, etcdutl and SHA256SUMS
  etcd-cluster:hypervisors:
    here: {uri: "qemu:///system", network: default, subnet: 192.168.122.0/24, gateway: 192.168.122.1, nameservers: [192.168.122.1]}
  etcd-cluster:image:
    source: debian-12-genericcloud-amd64.qcow2 # yours: Debian's cloud image, with its SHA512SUMS beside it
  etcd-cluster:machine: {protect_data: false}
  etcd-cluster:members:
    m1: {kind: libvirt, hypervisor: here, address: 192.168.122.11, mac: "52:54:00:77:00:11"}
