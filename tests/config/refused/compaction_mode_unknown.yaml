change: {settings: {auto_compaction: {mode: hourly, retention: 8h}}}
want:
  - {key: settings.auto_compaction.mode, text: "\"hourly\"\n    is not a valid value.\n    Write 'periodic', 'revision'"}
