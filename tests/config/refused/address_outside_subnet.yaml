change: {members: {m2: {address: 10.78.0.12}}}
want:
  - {key: members.m2.address, text: "is not in 10.77.0.0/24, the subnet of hypervisor lab.\n    Write another address in 10.77.0.0/24"}
