requiredPulumiVersion: ">=3.250.0"
runtime:
  name: python
  options:
    toolchain: pip
    virtualenv: .venv
