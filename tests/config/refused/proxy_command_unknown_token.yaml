change: {ssh: {proxy_command: "nc %n 22"}}
want:
  - {key: ssh.proxy_command, text: "has an unknown token"}
