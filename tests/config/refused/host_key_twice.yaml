# A cloned VM has the host keys of the original VM.
change:
  members:
    m2: null
    m4: {kind: ssh, address: 10.77.0.14, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBG4dkYYbxd8TkYYBXb8RRW8yYZ+XkUhpGVBzxvBlpV9}
want:
  - {key: members.m4.host_key, text: "is also the host_key of m3.\n    Write the host_key of m4"}
