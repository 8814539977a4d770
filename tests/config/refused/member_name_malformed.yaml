change:
  members:
    m2: null
    m3: null
    M-3: {kind: libvirt, hypervisor: lab, address: 10.77.0.13, mac: "52:54:00:77:00:13"}
    m_3: {kind: ssh, address: 10.77.0.14, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBG4dkYYbxd8TkYYBXb8RRW8yYZ+XkUhpGVBzxvBlpV9}
want:
  - {key: members.M-3, text: "\"M-3\"\n    is not a valid name for a VM.\n    Write at most 32 lower-case letters"}
  - {key: members.m_3, text: "\"m_3\"\n    is not a valid name for a host.\n    Write at most 58 letters, digits, hyphens and dots"}
