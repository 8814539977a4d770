change: {ssh: {proxy_command: nc, jump: {address: gate, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBG4dkYYbxd8TkYYBXb8RRW8yYZ+XkUhpGVBzxvBlpV9}}}
want:
  - {key: ssh.proxy_command, text: "Move it to ssh.jump"}
