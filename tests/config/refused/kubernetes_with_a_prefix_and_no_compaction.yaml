change: {authentication: true, clients: {apiserver: {access: {write: [/registry/]}}}}
want:
  - {key: clients.apiserver.access, text: "its API server cannot compact"}
