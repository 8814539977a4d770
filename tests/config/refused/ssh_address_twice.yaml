# The same address with another port can be another host, behind a router that forwards ports.
change:
  members:
    m3: {ssh_address: 198.51.100.3}
    m4: {kind: ssh, address: 10.77.0.14, ssh_address: 198.51.100.3, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBEREREREREREREREREREREREREREREREREREREREREX}
    m5: {kind: ssh, address: 10.77.0.15, ssh_address: 198.51.100.3, port: 2222, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICIiIiIiIiIiIiIiIiIiIiIiIiIiIiIiIiIiIiIiIiIi}
want:
  - {key: members.m4.ssh_address, text: "is also the address of m3 for SSH.\n    Write the address of m4 for SSH"}
