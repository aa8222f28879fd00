# Fresh seeds for every mode of the simulator. `make sim MODE=<mode> SEEDS=<seed>` repeats one that fails.
name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  modes:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: sh bundle/dependencies.sh
      - name: Ask the simulator for its modes
        id: list
        run: |
          node_modules/.bin/node --import ./shared/io/typescript-modules.ts --input-type=module -e "
            import { FAMILIES } from './test/simulation/scenarios/run-plan.ts'
            console.log('names=' + JSON.stringify([...FAMILIES.keys()]))" >>"$GITHUB_OUTPUT"

  simulate:
    needs: modes
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        mode: ${{ fromJSON(needs.modes.outputs.names) }}
    env:
      MODE: ${{ matrix.mode }}
      COUNT: 5000
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # Each run takes the next range, far above the seeds of the tests. A re-run keeps its range.
      - name: Simulate
        run: |
          first=$((100000000 + GITHUB_RUN_NUMBER * COUNT))
          seeds=$first-$((first + COUNT - 1))
          echo "make sim MODE=$MODE SEEDS=$seeds" | tee -a "$GITHUB_STEP_SUMMARY"
          make sim MODE="$MODE" SEEDS="$seeds"
