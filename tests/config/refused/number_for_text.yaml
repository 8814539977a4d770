change: {hypervisors: {lab: {pool: 5}}}
want:
  - {key: hypervisors.lab.pool, text: "5\n    is not text.\n    Put the value in quotes"}
