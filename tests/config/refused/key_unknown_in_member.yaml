change: {members: {m2: {host_key: "ssh-ed25519 AAAA"}}}
want:
  - {key: members.m2.host_key, text: "is not a valid key.\n    Valid keys are address, endpoint_name, hypervisor, kind, mac, memory, names, rebuild, vcpus"}
