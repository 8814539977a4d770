change: {hypervisers: {}}
want:
  - {key: hypervisers, text: "{}\n    is not a valid key.\n    Did you mean hypervisors?"}
