# The release suite, fresh seeds for every mode of the simulator, and the lab's jobs and soak.
# `make sim MODE=<mode> SEEDS=<seed>` repeats a seed that fails.
name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  release:
    uses: ./.github/workflows/tests.yaml
    with:
      suites: '["release"]'

  modes:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          check-latest: true
      - run: sh bundle/dependencies.sh
      - name: Ask the simulator for its modes
        id: list
        run: |
          node --import ./shared/io/typescript-modules.ts --input-type=module -e "
            import { JOB_MODES } from './test/jobs/simulated/modes.ts'
            import { FAMILIES } from './test/simulation/scenarios/run-plan.ts'
            console.log('names=' + JSON.stringify([...FAMILIES.keys(), ...JOB_MODES.keys()]))" >>"$GITHUB_OUTPUT"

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
      COUNT: ${{ startsWith(matrix.mode, 'job') && 500 || matrix.mode == 'shard-proxy' && 2000 || 5000 }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          check-latest: true
      # Each run takes the next range, far above the seeds of the tests. A re-run keeps its range.
      - name: Simulate
        run: |
          first=$((100000000 + GITHUB_RUN_NUMBER * COUNT))
          seeds=$first-$((first + COUNT - 1))
          echo "make sim MODE=$MODE SEEDS=$seeds" | tee -a "$GITHUB_STEP_SUMMARY"
          make sim MODE="$MODE" SEEDS="$seeds"

  real-jobs:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          check-latest: true
      - run: make dist
      - name: Sequences of jobs with real processes
        shell: bash
        run: |
          first=$((100000000 + GITHUB_RUN_NUMBER * 20))
          sudo env "PATH=$PATH" make lab PART=jobs SEEDS="$first-$((first + 19))" LOGS="$RUNNER_TEMP/jobs" |
            tee -a "$GITHUB_STEP_SUMMARY"
      - if: failure()
        run: sudo chown -R "$USER" "$RUNNER_TEMP/jobs"
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: real-jobs
          path: ${{ runner.temp }}/jobs/*/seed-*/*.log

  soak:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        cpu-percent: [0, 50]
    env:
      CPU_PERCENT: ${{ matrix.cpu-percent }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          check-latest: true
      - run: make dist
      # At this rate the backups outgrow their limit, and old ones must be deleted.
      # Namespaces and the CPU limit need root. A named shell has pipefail.
      - name: Soak
        shell: bash
        run: |
          sudo env "PATH=$PATH" make lab PART=soak RATE=100 CPU_PERCENT="$CPU_PERCENT" LOGS="$RUNNER_TEMP/soak" |
            tee -a "$GITHUB_STEP_SUMMARY"
      - if: always()
        run: sudo chown -R "$USER" "$RUNNER_TEMP/soak"
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: soak-${{ matrix.cpu-percent }}
          path: |
            ${{ runner.temp }}/soak/*/samples.jsonl
            ${{ runner.temp }}/soak/*/up.log
            ${{ runner.temp }}/soak/*/data/*/log
