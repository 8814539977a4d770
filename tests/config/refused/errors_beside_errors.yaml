# An error in one value does not hide errors in other values, and no error is reported twice.
change:
  release: {version: 3.4.45, directory: null, url: "ftp://example.org/etcd.tar.gz"}
  hypervisors: {lab: {bridge: 5, gateway: 10.78.0.1}}
  members:
    m1: {address: 10.77.0.0, mac: none}
    m2: {hypervisor: lba, memory: 5}
  machine: {memory: 1GiB}
  ports: {client: 80, metrics: 2380}
  settings: {heartbeat_interval: 100, quota: 9GiB, metrics_listen: everywhere}
  pause_after: "two"
want:
  - {key: hypervisors.lab.bridge, text: "is not text"}
  - {key: hypervisors.lab.gateway, text: "is not in the subnet"}
  - {key: machine.memory, text: "is less than settings.quota"}
  - {key: members.m1.address, text: "is the address of the subnet"}
  - {key: members.m1.mac, text: "is not a MAC address"}
  - {key: members.m2.hypervisor, text: "Did you mean lab?"}
  - {key: members.m2.memory, text: "is not a size"}
  - {key: pause_after, text: "is not a whole number"}
  - {key: ports.client, text: "is not a port"}
  - {key: ports.metrics, text: "is also the peer port"}
  - {key: release.url, text: "is not an http or https URL"}
  - {key: release.version, text: "end of life"}
  - {key: settings.heartbeat_interval, text: "is not a duration"}
  - {key: settings.metrics_listen, text: "is not a valid value"}
  - {key: settings.quota, text: "is more than 8GiB"}
  - {key: settings.quota, text: "of disk"}
