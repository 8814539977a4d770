change: {metrics_textfile: "node-exporter/"}
want:
  - {key: metrics_textfile, text: "is not the absolute path of a directory.\n    Write for example /var/lib/prometheus/node-exporter"}
