change: {certificates: {clients: [apiserver, apiserver]}}
want:
  - {key: certificates.clients, text: "\"apiserver\"\n    is in the list 2 times.\n    Write each client once"}
