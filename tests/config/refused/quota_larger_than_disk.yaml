change: {machine: {data_disk: 4GiB}}
want:
  - {key: settings.quota, text: "needs 4608MiB of disk space (twice the quota, and the write-ahead log), but machine.data_disk is 4GiB.\n    Set machine.data_disk to 5GiB"}
