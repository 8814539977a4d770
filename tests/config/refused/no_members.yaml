change: {members: {m1: null, m2: null, m3: null}}
want:
  - {key: members, text: "has no members.\n    Declare one, three, five or seven members"}
