change: {adopt: "yes"}
want:
  - {key: adopt, text: "is not the ID of a cluster"}
