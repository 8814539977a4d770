change:
  release: {directory: null, url: "https://example.org/etcd-v3.6.16-linux-amd64.tar.gz"}
want:
  - {key: release.sha256, text: "is missing for https://example.org/etcd-v3.6.16-linux-amd64.tar.gz.\n    Write the checksum"}
