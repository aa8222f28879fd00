# The two suites of .ci/run, side by side. The nightly workflow calls this for the release suite.
name: tests

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
  workflow_call:
    inputs:
      suites:
        description: A JSON array of values for SUITE
        type: string
        required: true

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: ${{ matrix.suite }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(inputs.suites || '["short", "long"]') }}
    container:
      # The tests compare with the Redis 7.0 and the clients of Debian 12.
      image: node:26-bookworm
      # They make namespaces, and wait for orphaned processes to be reaped.
      options: --privileged --init --shm-size=1g
    steps:
      - uses: actions/checkout@v7
        with:
          # The long suite builds the last release.
          fetch-depth: 0
          persist-credentials: false
      - name: Let git trust the checkout
        run: chown -R root:root .
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: make test SUITE=${{ matrix.suite }}
