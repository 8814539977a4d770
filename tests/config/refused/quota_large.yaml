change: {settings: {quota: 9GiB}, machine: {memory: 16GiB, data_disk: 40GiB}}
want:
  - {key: settings.quota, text: "9GiB\n    is more than 8GiB, the maximum that etcd recommends.\n    Write 8GiB or less, or add large_quota to the list `allow`"}
