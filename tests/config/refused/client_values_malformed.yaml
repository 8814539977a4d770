change:
  clients:
    a: {directory: etc/app, owner: "app:app", check: " "}
    b: {directory: /opt/etcd/ssl}
want:
  - {key: clients.a.directory, text: "is not the absolute path"}
  - {key: clients.a.owner, text: "without a group"}
  - {key: clients.a.check, text: "is empty"}
  - {key: clients.b.directory, text: "belongs to the member"}
