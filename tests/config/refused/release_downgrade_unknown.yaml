change: {release: {downgrade: 3.4}}
want:
  - {key: release.downgrade, text: "Write '3.5' or '3.6'"}
