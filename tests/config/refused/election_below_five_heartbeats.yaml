change: {settings: {heartbeat_interval: 300ms}}
want:
  - {key: settings.election_timeout, text: "1s\n    is less than 5 heartbeat intervals of 300ms.\n    Write 3s (ten of them)"}
