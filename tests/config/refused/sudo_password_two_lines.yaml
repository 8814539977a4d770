change: {ssh: {sudo_password: "a\nb"}}
want:
  - {key: ssh.sudo_password, text: "has several lines"}
