change: {settings: {compact_hash_check: "1"}}
want:
  - {key: settings.compact_hash_check, text: "\"1\"\n    is neither true nor false.\n    Write true or false"}
