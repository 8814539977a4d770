change: {ssh: {sudo_password: plain}}
want:
  - {key: ssh.sudo_password, text: "is not a secret"}
