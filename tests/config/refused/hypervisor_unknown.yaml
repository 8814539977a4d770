change: {members: {m2: {hypervisor: lba}}}
want:
  - {key: members.m2.hypervisor, text: "is not declared in hypervisors (declared: lab).\n    Did you mean lab?"}
