# Valid values are still compared with each other: all errors are reported at once.
change:
  name: Dev
  release: {version: 3.4.45, directory: null}
  hypervisors: {lab: {uri: "xen:///"}}
  members:
    m1: {address: 10.77.0.12, mac: nonsense}
    m3: {address: 10.77.0.12}
    m4: {kind: libvirt, hypervisor: lba, address: 10.77.0.12, mac: "52:54:00:77:00:12"}
  settings: {election_timeout: 200ms, quota: 9GiB}
  ports: {peer: 2379, metrics: 80}
  limits: {conect: 5s}
  extra: 1
want:
  - {key: extra, text: "is not a valid key"}
  - {key: hypervisors.lab.uri, text: "is not the libvirt URI"}
  - {key: limits.conect, text: "Did you mean connect?"}
  - {key: machine.memory, text: "is less than settings.quota"}
  - {key: members, text: "survive 1 failure"}
  - {key: members.m1.mac, text: "is not a MAC address"}
  - {key: members.m2.address, text: "is also the address of m1"}
  - {key: members.m3.address, text: "is also the address of m1"}
  - {key: members.m4.address, text: "is also the address of m1"}
  - {key: members.m4.hypervisor, text: "Did you mean lab?"}
  - {key: members.m4.mac, text: "is also the mac of m2"}
  - {key: name, text: "is not a valid name"}
  - {key: ports.metrics, text: "is not a port"}
  - {key: ports.peer, text: "is also the client port"}
  - {key: release, text: "has neither"}
  - {key: release.version, text: "end of life"}
  - {key: settings.election_timeout, text: "is less than 5 heartbeat intervals"}
  - {key: settings.quota, text: "is more than 8GiB"}
  - {key: settings.quota, text: "needs 18944MiB of disk space"}
