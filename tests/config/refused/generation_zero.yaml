change: {certificates: {authority: {generation: 0}}}
want:
  - {key: certificates.authority.generation, text: "is too small.\n    Write 1 or more"}
