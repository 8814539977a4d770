change: {restored_cluster: production}
want:
  - {key: restored_cluster, text: "\"production\"\n    cannot be used here.\n    Write the ID of the cluster"}
