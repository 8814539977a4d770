# `podman ps` prints this address for a port that is published on all addresses.
change: {members: {m3: {ssh_address: 0.0.0.0}}}
want:
  - {key: members.m3.ssh_address, text: "or 127.0.0.1 for a forwarded port"}
