change: {pause_after: -1}
want:
  - {key: pause_after, text: "is too small.\n    Write 0 or more"}
