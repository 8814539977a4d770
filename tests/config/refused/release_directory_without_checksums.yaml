checksums: {.cache/release/3.6.16: null}
change: {}
want:
  - {key: release.directory, text: "has no SHA256SUMS file.\n    Check the binaries, then run in the project directory:\n      (cd .cache/release/3.6.16 && sha256sum etcd etcdctl etcdutl > SHA256SUMS)"}
