absent: [restic.bz2]
change: {backup: {store: /srv/backups, restic: {archive: restic.bz2}}}
want:
  - {key: backup.restic.archive, text: "does not exist.\n    Correct the path, or copy the archive to this path"}
