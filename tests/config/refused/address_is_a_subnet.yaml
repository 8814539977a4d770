change: {members: {m3: {address: 10.77.0.0/24}}}
want:
  - {key: members.m3.address, text: "is a subnet.\n    Write the address of the host"}
