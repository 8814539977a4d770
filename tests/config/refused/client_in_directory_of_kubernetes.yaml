change:
  clients:
    a: {directory: /etc/kubernetes/pki/, hosts: {m3: }}
want:
  - {key: clients.a.directory, text: "would replace the CA of Kubernetes"}
