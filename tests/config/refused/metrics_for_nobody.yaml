change: {settings: {metrics_listen: member}}
want:
  - {key: settings.metrics_listen, text: "the firewall allows no network to reach them.\n    Set metrics_networks, or set settings.metrics_listen to loopback"}
