change: {members: {m3: {host_key: "10.77.0.13 ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABgQC7"}}}
want:
  - {key: members.m3.host_key, text: "is a host key of type ssh-rsa.\n    Write the ed25519 key of the host"}
