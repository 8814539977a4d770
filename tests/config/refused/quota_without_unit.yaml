change: {settings: {quota: 2}}
want:
  - {key: settings.quota, text: "2\n    is not a size, because it has no unit.\n    Write 2B or 2MiB or 2GiB"}
