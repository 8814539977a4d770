name: CI
on:
  push:
  pull_request:
  schedule:
    - cron: "17 2 * * 6"
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # tests run earlier releases, from the history
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - name: Install virsh, with which some tests compare the simulated one
        run: sudo apt-get update && sudo apt-get install --yes libvirt-clients
      - name: Run the tests without machines, as root so that none is skipped
        run: sudo env "PATH=$PATH" CI=true make test
  docs:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - name: Build the manual as a site
        run: make docs
      - uses: actions/upload-artifact@v6
        with:
          name: manual
          path: build/site
          if-no-files-found: error
  machines:
    strategy:
      fail-fast: false
      matrix:
        targets: ${{ fromJSON(github.event_name == 'schedule' && '["engine-builds soak-scenarios"]' || '["lint-go test-vm", "engine-builds test-engine"]') }}
    runs-on: ubuntu-latest
    timeout-minutes: ${{ github.event_name == 'schedule' && 360 || 90 }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # tests run earlier releases, from the history
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false # the tests run as root, with another cache
      - uses: mamba-org/setup-micromamba@v3 # for Kubernetes, and the old programs of a stand-in
      - name: Remove the Pulumi of the image, which can be older than the tests need
        run: sudo rm -f /usr/local/bin/pulumi*
      - name: Look for the builds of an earlier run
        id: builds
        uses: actions/cache/restore@v5
        with:
          path: ${{ runner.temp }}/builds.tar
          key: builds-${{ runner.os }}-${{ matrix.targets }}-${{ hashFiles('toolchain/**', 'lab/**', 'tests/writer/**', 'requirements.txt') }}
      # The action runs without root. It could not read the images, or give their files back to their owners.
      - name: Unpack them
        if: steps.builds.outputs.cache-hit == 'true'
        run: sudo .ci/builds unpack "$RUNNER_TEMP/builds.tar"
      - name: Run the tests, as root for the namespaces and mounts of the lab
        run: sudo env "PATH=$PATH" "GOCACHE=$PWD/.cache/go" CI=true LAB_ETCD=built make ${{ matrix.targets }}
      - name: Pack the builds
        if: steps.builds.outputs.cache-hit != 'true'
        run: sudo .ci/builds pack "$RUNNER_TEMP/builds.tar"
      - name: Keep them for the next run
        if: steps.builds.outputs.cache-hit != 'true'
        uses: actions/cache/save@v5
        with:
          path: ${{ runner.temp }}/builds.tar
          key: ${{ steps.builds.outputs.cache-primary-key }}
