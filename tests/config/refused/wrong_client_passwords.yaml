change: {clients: {plain: {gateway: true, password: visible}, unused: {password: visible}}}
want:
  - {key: clients.plain.password, text: "[secret]\n    is not a secret"}
  - {key: clients.unused.password, text: "is only for a client of the gateway"}
