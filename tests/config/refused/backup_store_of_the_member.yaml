change: {backup: {store: /opt/etcd/backups, restic: {archive: restic.bz2}}}
want:
  - {key: backup.store, text: "is on the disk of the member itself, so it is lost with the member.\n    Write a directory on another machine"}
