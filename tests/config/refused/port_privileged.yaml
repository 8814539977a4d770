change: {ports: {client: 443}}
want:
  - {key: ports.client, text: "443\n    is not a port that etcd can open, because etcd does not run as root.\n    Write a number from 1024 to 65535"}
