change: {release: {directory: null}}
want:
  - {key: release, text: "has neither directory nor archive nor url.\n    Set directory"}
