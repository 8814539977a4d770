change: {backup: {store: "sftp:backup@store.example.org:/srv", credentials: id_ed25519, restic: {archive: restic.bz2}}}
want:
  - {key: backup.credentials, text: "[secret]\n    is not a private key in OpenSSH format.\n    Set the content of the key file, not its name"}
  - {key: backup.credentials, text: "[secret]\n    is not a secret: everyone who can read the stack's file can write to the backup store.\n    Create new credentials, and set them as a secret.\n    In the project directory, run:\n      pulumi config set --secret"}
  - {key: backup.host_key, text: "is missing for an SFTP server.\n    Write the server's SSH host key"}
