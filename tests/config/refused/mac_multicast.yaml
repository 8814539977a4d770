change: {members: {m2: {mac: "53:54:00:77:00:12"}}}
want:
  - {key: members.m2.mac, text: "is a multicast MAC address.\n    Use an even first byte"}
