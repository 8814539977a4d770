# YAML reads 3.6 as a number. With quotes, it is text, but the third number is missing.
change: {release: {version: "3.6"}}
want:
  - {key: release.version, text: "is not a version of etcd.\n    Write all three numbers"}
