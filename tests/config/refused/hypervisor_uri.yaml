change: {hypervisors: {lab: {uri: "https://hypervisor.example.org"}}}
want:
  - {key: hypervisors.lab.uri, text: "is not the libvirt URI of a QEMU hypervisor.\n    Write qemu:///system"}
