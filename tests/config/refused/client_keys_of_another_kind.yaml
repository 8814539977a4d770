change: {clients: {apiserver: {kind: kubeadm, reload: "true"}, db: {update_kubeadm_config: true, hosts: {m1: }}}}
want:
  - {key: clients.apiserver.reload, text: "has no effect"}
  - {key: clients.db.update_kubeadm_config, text: "has no effect"}
  - {key: clients.db.directory, text: "is missing"}
