change: {hypervisors: {lab: {network: null}}}
want:
  - {key: hypervisors.lab, text: "has neither a network nor a bridge for its VMs.\n    Set either"}
