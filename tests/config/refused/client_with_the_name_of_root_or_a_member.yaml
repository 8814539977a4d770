change:
  authentication: true
  clients: {apiserver: {access: all}, root: {access: all}, m1: {access: all}, m2-tools: {access: all}}
want:
  - {key: clients.m1, text: "a certificate of the member m1"}
  - {key: clients.m2-tools, text: "a certificate of the member m2"}
  - {key: clients.root, text: "is etcd's user with all permissions"}
