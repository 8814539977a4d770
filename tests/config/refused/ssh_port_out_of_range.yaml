change: {members: {m3: {port: 0}}}
want:
  - {key: members.m3.port, text: "0\n    is too small.\n    Write 1 or more"}
