# Two VMs on a hypervisor and one existing host in one cluster. The existing host must accept your SSH key.
config:
  etcd-cluster:name: prod
  etcd-cluster:release:
    version: 3.6.18
    url: https://github.com/etcd-io/etcd/releases/download/v3.6.18/etcd-v3.6.18-linux-amd64.tar.gz
    delivery: push # this machine downloads it, not the VMs
    sha256: <checksum from SHA256SUMS of the release>
  etcd-cluster:hypervisors:
    rack1: {uri: "qemu+ssh://root@hv1.example/system", bridge: br0, subnet: 10.20.0.0/24, gateway: 10.20.0.1, nameservers: [10.20.0.1]}
  etcd-cluster:image:
    source: https://images.example/debian-12-etcd-1.qcow2
    sha256: <checksum of the image>
  etcd-cluster:members:
    m1: {kind: libvirt, hypervisor: rack1, address: 10.20.0.11, mac: "52:54:00:20:00:11"}
    m2: {kind: libvirt, hypervisor: rack1, address: 10.20.0.12, mac: "52:54:00:20:00:12"}
    m3: {kind: ssh, address: 10.20.0.13, host_key: <host key of m3>}
