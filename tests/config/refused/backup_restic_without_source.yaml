change: {backup: {store: /srv/backups, restic: {delivery: pull}}}
want:
  - {key: backup.restic, text: "has no archive and no url.\n    Set archive to upload a local file, or set url for a download"}
  - {key: backup.restic.delivery, text: "needs backup.restic.url, because the hosts download it.\n    Set backup.restic.url and backup.restic.sha256"}
