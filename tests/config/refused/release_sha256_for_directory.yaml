change:
  release: {sha256: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa}
want:
  - {key: release.sha256, text: "is the checksum of an archive, but the release is a directory.\n    Remove release.sha256"}
