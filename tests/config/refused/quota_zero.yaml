change: {settings: {quota: 0GiB}}
want:
  - {key: settings.quota, text: "is zero.\n    Write a larger size"}
