change: {hypervisors: {lab: {subnet: 10.77.0}}}
want:
  - {key: hypervisors.lab.subnet, text: "is not a subnet.\n    Write a subnet such as 192.0.2.0/24"}
