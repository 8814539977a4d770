# A value below `backup` is never shown, even if it is not encrypted.
change: {backup: {store: /srv/backups, credential: plain, restic: {archive: restic.bz2}}}
want:
  - {key: backup.credential, text: "[secret]\n    is not a valid key.\n    Did you mean credentials?"}
