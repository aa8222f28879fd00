# The README's test command on macOS and on arm64.
name: platforms

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04-arm, macos-15]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          check-latest: true
      # With CI set, the tests that need Linux would count as failed instead of being listed as skipped.
      - run: |
          [ "$RUNNER_OS" = Linux ] || unset CI
          make test
