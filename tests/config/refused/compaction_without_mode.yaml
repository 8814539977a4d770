change: {settings: {auto_compaction: {retention: 8h}}}
want:
  - {key: settings.auto_compaction.mode, text: "is missing.\n    Write periodic or revision"}
