absent: [.cache/image/debian-12.qcow2]
change: {}
want:
  - {key: image.source, text: "does not exist.\n    Correct the path, or copy the file to this path"}
