change: {settings: {quota: 16KiB}}
want:
  - {key: settings.quota, text: "16KiB\n    leaves no room for data.\n    Write 1MiB or more"}
