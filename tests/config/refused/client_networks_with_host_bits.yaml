change: {client_networks: [203.0.113.7/24]}
want:
  - {key: "client_networks[0]", text: "Write the subnet itself: 203.0.113.0/24, or 203.0.113.7/32 for this address alone"}
