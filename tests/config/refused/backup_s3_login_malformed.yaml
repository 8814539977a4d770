secrets: [backup]
change: {backup: {store: "s3:https://s3.example.org:9000/backups", credentials: AKIAEXAMPLE, restic: {archive: restic.bz2}}}
want:
  - {key: backup.credentials, text: "[secret]\n    does not have the format of S3 credentials.\n    Write the ID of the access key, a colon, and the secret access key"}
