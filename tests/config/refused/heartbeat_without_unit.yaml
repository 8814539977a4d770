change: {settings: {heartbeat_interval: 100}}
want:
  - {key: settings.heartbeat_interval, text: "100\n    is not a duration, because it has no unit.\n    Write 100ms or 100s"}
