name: CI
on: [push, pull_request]
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # tests run the first release, from the history
      - uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          cache: false # the tests run as root, with another cache
      - uses: mamba-org/setup-micromamba@v2 # for the old programs of a stand-in
      - name: Remove the Pulumi of the image, which can be older than the tests need
        run: sudo rm -f /usr/local/bin/pulumi*
      - name: Run all tests, as root for the namespaces and mounts of the lab
        run: sudo env "PATH=$PATH" .ci/run
