change: {settings: {auto_compaction: {mode: periodic}}}
want:
  - {key: settings.auto_compaction.retention, text: "is missing.\n    Add this key: how long old revisions are kept"}
