change: {certificates: {leaf: {validity: 4000d}}}
want:
  - {key: certificates.leaf.validity, text: "4000d\n    is longer than the validity of the CA, 3650d"}
