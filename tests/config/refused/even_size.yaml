# Four members survive no more failures than three.
change:
  members: {m4: {kind: libvirt, hypervisor: lab, address: 10.77.0.14, mac: "52:54:00:77:00:14"}}
want:
  - {key: members, text: "survive 1 failure, the same as 3.\n    Declare 5 members, which survive 2 failures, or add even_size"}
