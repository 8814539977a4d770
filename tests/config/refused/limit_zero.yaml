change: {limits: {boot: 0s}}
want:
  - {key: limits.boot, text: "\"0s\"\n    is zero.\n    Write a longer duration"}
