name: Bug
description: The program does not do what its documentation says
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Before you send this form, remove private addresses, names and keys from all outputs.
  - type: textarea
    id: what
    attributes:
      label: What happened, and what did you expect?
      description: Include the command and its complete error message.
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: Report
      description: |
        The output of `etcd-cluster report --stack NAME`. It has no
        secrets, and other text stands for your names, addresses and keys of etcd. If the stack has no cluster yet: the output of
        `pulumi about`, and the version (`etcd-cluster --version`).
      render: text
    validations:
      required: true
  - type: textarea
    id: preview
    attributes:
      label: Output of `pulumi preview`
      render: text
