absent: [etcd.deb]
change: {release: {directory: null, archive: etcd.deb}}
want:
  - {key: release.archive, text: "does not exist.\n    Correct the path, or copy the archive to this path"}
