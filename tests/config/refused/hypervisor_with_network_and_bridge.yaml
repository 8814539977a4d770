change: {hypervisors: {lab: {bridge: br0}}}
want:
  - {key: hypervisors.lab, text: "\"etcd\", \"br0\"\n    has both a network and a bridge"}
