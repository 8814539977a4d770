change: {authentication: true, clients: {calico: {}}, certificates: {clients: [apiserver, monitor]}}
want:
  - {key: clients.apiserver.access, text: "write certificates.clients without it"}
  - {key: clients.calico.access, text: "this client could not use any etcd key"}
  - {key: clients.monitor.access, text: "Write `access: all`"}
