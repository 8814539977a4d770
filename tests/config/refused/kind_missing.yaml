change: {members: {m2: {kind: null}}}
want:
  - {key: members.m2.kind, text: "is missing.\n    Write libvirt or ssh"}
