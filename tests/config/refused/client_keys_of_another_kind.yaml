change: {clients: {apiserver: {kind: kubeadm, reload: "true"}, db: {hosts: {m1: }}}}
want:
  - {key: clients.apiserver.reload, text: "has no effect"}
  - {key: clients.db.directory, text: "is missing"}
