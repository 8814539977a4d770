change:
  clients:
    a: {directory: /etc/app/, hosts: {m3: }}
    b: {directory: /etc//app, hosts: {db: {address: 10.77.0.13, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBG4dkYYbxd8TkYYBXb8RRW8yYZ+XkUhpGVBzxvBlpV9}}}
want:
  - {key: clients.b.hosts.db, text: "is the same host as clients.a.hosts.m3"}
