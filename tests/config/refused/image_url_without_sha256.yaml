change: {image: {source: "https://example.org/debian-12.qcow2"}}
want:
  - {key: image.source, text: "has no checksum.\n    Set image.sha256"}
