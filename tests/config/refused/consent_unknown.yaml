change: {allow: [odd_size]}
want:
  - {key: "allow[0]", text: "\"odd_size\"\n    is not a valid value.\n    Write 'even_size'"}
