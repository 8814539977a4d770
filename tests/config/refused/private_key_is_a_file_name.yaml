secrets: [ssh]
change: {ssh: {private_key: /home/me/.ssh/id_ed25519}}
want:
  - {key: ssh.private_key, text: "[secret]\n    is not a private key in OpenSSH format.\n    Set the content of the key file, not its name"}
