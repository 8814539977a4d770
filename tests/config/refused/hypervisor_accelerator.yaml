change: {hypervisors: {lab: {accelerator: xen}}}
want:
  - {key: hypervisors.lab.accelerator, text: "\"xen\"\n    is not a valid value.\n    Write 'kvm' or 'qemu'"}
