name: own-machines
description: Machines of another provider, and an etcd cluster on them
runtime:
  name: python
  options:
    toolchain: pip
    virtualenv: .venv
