# YAML reads 010 as 8.
change: {machine: {vcpus: "010"}}
want:
  - {key: machine.vcpus, text: "\"010\"\n    is not a whole number.\n    Write only digits, without a unit and without a leading zero"}
