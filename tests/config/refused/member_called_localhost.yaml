# Members are written into /etc/hosts, where these names mean the host itself.
change:
  members:
    m2: null
    m3: null
    localhost: {kind: libvirt, hypervisor: lab, address: 10.77.0.12, mac: "52:54:00:77:00:12"}
    ip6-loopback: {kind: libvirt, hypervisor: lab, address: 10.77.0.13, mac: "52:54:00:77:00:13"}
want:
  - {key: members.ip6-loopback, text: "already has another meaning in /etc/hosts"}
  - {key: members.localhost, text: "already has another meaning in /etc/hosts on every host.\n    Give the member another name"}
