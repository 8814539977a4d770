change: {ssh: {jump: {address: gate, key: gate, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBG4dkYYbxd8TkYYBXb8RRW8yYZ+XkUhpGVBzxvBlpV9}}}
want:
  - {key: ssh.jump.key, text: "is not a name in ssh.private_keys"}
