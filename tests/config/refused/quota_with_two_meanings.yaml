change: {settings: {quota: 2G}, machine: {data_disk: 10GB}}
want:
  - {key: settings.quota, text: "\"2G\"\n    has two meanings, 2GiB and 2000000000 bytes.\n    Write 2GiB, or 2000000000B"}
  - {key: machine.data_disk, text: "has two meanings, 10GiB and 10000000000 bytes.\n    Write 10GiB"}
