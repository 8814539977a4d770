change: {members: {m2: {address: 10.77.0}}}
want:
  - {key: members.m2.address, text: "is not an IP address.\n    Write an IP address such as 192.0.2.11"}
