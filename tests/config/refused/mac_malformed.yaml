change: {members: {m2: {mac: "52:54-00:77:00:12"}}}
want:
  - {key: members.m2.mac, text: "is not a MAC address.\n    Write six bytes in hexadecimal"}
