change: {members: {m2: {address: 10.77.0.11}}}
want:
  - {key: members.m2.address, text: "\"10.77.0.11\"\n    is also the address of m1.\n    Write the address of m2"}
