# The other errors of the key are reported too.
change: {backup: {store: "https://s3.example.org/backups", restic: {archive: restic.bz2}, every: 90s, keep: {last: 2, within: 90m}}}
want:
  - {key: backup.store, text: "is not a valid backup store.\n    Write s3:https://HOST/BUCKET, sftp:USER@HOST:/PATH, or"}
  - {key: backup.every, text: "is not a whole number of minutes.\n    Write for example \"6h\" or \"30m\""}
  - {key: backup.keep.last, text: "keep.last\n    is too small.\n    Write 3 or more"}
  - {key: backup.keep.within, text: "is not a whole number of hours.\n    Write for example \"30d\" or \"12h\""}
