name: main-and-events
description: Two etcd clusters for one Kubernetes, the second one for its events
runtime:
  name: python
  options:
    toolchain: pip
    virtualenv: .venv
