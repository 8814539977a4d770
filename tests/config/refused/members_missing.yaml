change: {members: null}
want:
  - {key: members, text: "is missing.\n    Add this key: the members, by name: one, three or five"}
