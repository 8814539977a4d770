change: {ssh: {private_key: "-----BEGIN OPENSSH PRIVATE KEY-----\nplain\n-----END OPENSSH PRIVATE KEY-----"}}
want:
  - {key: ssh.private_key, text: "[secret]\n    is not a secret: everyone who can read the stack's file can read the key.\n    Create a new SSH key, and set it as a secret.\n    In the project directory, run:\n      pulumi config set --secret --path etcd-cluster:ssh.private_key < KEYFILE"}
