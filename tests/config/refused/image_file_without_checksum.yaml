checksums: {.cache/image: null}
change: {}
want:
  - {key: image.source, text: "has no checksum.\n    Set image.sha256, or add a SHA256SUMS file in the same directory"}
