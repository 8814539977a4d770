change: {members: {m2: {kind: vmware}}}
want:
  - {key: members.m2.kind, text: "\"vmware\"\n    is not a valid value.\n    Write 'libvirt', 'ssh'"}
