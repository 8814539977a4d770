change: {metrics_networks: [203.0.113.0/24]}
want:
  - {key: metrics_networks, text: "served on loopback only.\n    Set settings.metrics_listen to member, or remove metrics_networks"}
