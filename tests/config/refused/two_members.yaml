# Two members are worse than one: each failure stops both.
change: {members: {m3: null}}
want:
  - {key: members, text: "survive no failure, the same as 1.\n    Declare 3 members"}
