change:
  ssh: {agent: /run/agent.sock}
  clients:
    app:
      directory: /etc/app/etcd
      hosts:
        app1:
          address: 10.77.0.21
          host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBG4dkYYbxd8TkYYBXb8RRW8yYZ+XkUhpGVBzxvBlpV9
          key: deploy
want:
  - {key: clients.app.hosts.app1.key, text: "is not a name in ssh.private_keys"}
