# An empty checksum: the file has another SHA-512 than the published one.
checksums: {.cache/image: {debian-12.qcow2: ""}, .cache/release/3.6.16: {etcd: "", etcdctl: "", etcdutl: ""}}
change: {}
want:
  - {key: image.source, text: "does not match the SHA-512 checksum in the same directory.\n    Download the file"}
  - {key: release.directory, text: "does not match the SHA-512 checksum"}
