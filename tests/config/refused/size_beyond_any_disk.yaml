change: {settings: {max_request_bytes: 9999999TiB}}
want:
  - {key: settings.max_request_bytes, text: "is larger than any disk.\n    Write 1024TiB or less"}
