change: {members: {m1: {mac: null}, m2: {mac: "52:54:0a:4d:00:0b"}}}
want:
  - {key: members.m2.mac, text: "is also the mac of m1"}
