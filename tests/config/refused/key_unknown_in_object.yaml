change: {settings: {snapshot-count: 5}}
want:
  - {key: settings.snapshot-count, text: "Did you mean snapshot_count? Valid keys: auto_compaction,"}
