# The other errors of the key are reported too.
change: {backup: {store: "https://s3.example.org/backups", restic: {archive: restic.bz2}, every: 90s, keep: {last: 2, within: 90m}}}
want:
  - {key: backup.store, text: "is not a store for backups; write s3:https://HOST/BUCKET, sftp:USER@HOST:/PATH, or"}
  - {key: backup.every, text: 'is not a whole number of minutes; write for example "6h" or "30m"'}
  - {key: backup.keep.last, text: "keep.last\n    is too small; write 3 or more"}
  - {key: backup.keep.within, text: 'is not a whole number of hours; write for example "30d" or "12h"'}
