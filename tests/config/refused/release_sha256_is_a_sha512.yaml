change:
  release: {directory: null, url: "https://example.org/etcd.tar.gz", sha256: abababababababababababababababababababababababababababababababababababababababababababababababababababababababababababababababab}
want:
  - {key: release.sha256, text: "is a SHA-512 checksum.\n    Write the 64 digits"}
