change: {hypervisors: {lab: {subnet: 10.77.0.1/24}}}
want:
  - {key: hypervisors.lab.subnet, text: "is an address inside a subnet.\n    Write the subnet itself: 10.77.0.0/24"}
