change: {name: null}
want:
  - {key: name, text: "is missing.\n    Add this key: the name of the cluster"}
