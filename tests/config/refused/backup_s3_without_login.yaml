absent: [store.crt]
change: {backup: {store: "s3:https://s3.example.org:9000/backups", host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBG4dkYYbxd8TkYYBXb8RRW8yYZ+XkUhpGVBzxvBlpV9, ca: store.crt, restic: {archive: restic.bz2}}}
want:
  - {key: backup.credentials, text: "is missing for an S3 server.\n    Set it as a secret.\n    In the project directory, run:\n      pulumi config set --secret --path etcd-cluster:backup.credentials < FILE"}
  - {key: backup.host_key, text: "[secret]\n    cannot be used, because the store is an S3 server.\n    Remove backup.host_key, or correct backup.store"}
  - {key: backup.ca, text: "\"store.crt\"\n    is neither a certificate in PEM format nor a file with one.\n    Correct the path"}
