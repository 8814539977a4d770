change: {pause_after: 2}
want:
  - {key: pause_after, text: "must be less than half of the number of members, 3.\n    Write 1 or less, or remove pause_after"}
