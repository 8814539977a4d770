# A value below a secret key is never shown, even if its own key is misspelt.
secrets: [ssh]
change: {ssh: {privatekey: plain}}
want:
  - {key: ssh.privatekey, text: "[secret]\n    is not a valid key.\n    Did you mean private_key?"}
