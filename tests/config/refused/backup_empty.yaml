change: {backup: {every: 6h}}
want:
  - {key: backup.store, text: "is missing.\n    Add this key: the location of the backups: s3:https://HOST/BUCKET, sftp:USER@HOST:/PATH, or the absolute path"}
  - {key: backup.restic, text: "is missing.\n    Add this key: the tool that writes the backups, for all hosts"}
