change: {release: {directory: null, archive: downloads/etcd.deb}}
want:
  - {key: release.sha256, text: "is missing for downloads/etcd.deb.\n    Write the checksum of this archive from the SHA256SUMS file of the release, or add a SHA256SUMS file in the same directory"}
