change: {settings: {max_concurrent_streams: 5000000000}}
want:
  - {key: settings.max_concurrent_streams, text: "is too large.\n    Write 4294967295 or less"}
