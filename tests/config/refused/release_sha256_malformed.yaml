change:
  release: {directory: null, url: "https://example.org/etcd.tar.gz", sha256: "sha256:abc"}
want:
  - {key: release.sha256, text: "is not a SHA-256 checksum.\n    Write the 64 digits"}
