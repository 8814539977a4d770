change: {client_networks: 203.0.113.7}
want:
  - {key: "client_networks[0]", text: "Write 203.0.113.7/32 for this address alone, or a subnet"}
