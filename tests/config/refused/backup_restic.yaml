change: {backup: {store: /srv/backups, restic: {url: "https://example.org/restic.bz2"}}}
want:
  - {key: backup.restic.sha256, text: "is missing for https://example.org/restic.bz2.\n    Write the checksum of this archive from the SHA256SUMS file"}
