/*
 * The test projects, by what they prove (docs/contributing.md, "Tests").
 *
 * Two files run side by side, on a machine with two cores. Tests that start processes wait for what they want
 * to see, however long it takes, and each file has ports of its own, so a neighbour does not upset them.
 * `make test` runs the projects that only compute beside the others (.ci/test.ts).
 */
import { defineConfig } from 'vitest/config'

const minute = 60_000
/** Makes the programs that tests start, and counts how often they do. */
const programs = ['test/support/programs.ts', 'test/support/starts.ts']
/** The projects that start no servers. At their low priority, a test may take many times as long as usual. */
export const computing = ['unit', 'unit-server', 'property', 'simulation']
const lowPriorityTimeout = 20 * minute

/** Loading a whole server takes longer than most of these files, so they share their modules. */
const ofServer = 'test/unit/{cluster,commands,replication}/**/*.test.ts'

/** The tests of sockets, which run a second time with I/O threads. */
const ofSockets = [
  'test/integration/security/{connections,socket-limits}.test.ts',
  'test/integration/server/{large-replies,live-changes,server-clients}.test.ts',
  'test/differential/protocol.test.ts',
]

interface Options {
  timeout: number
  setupFiles?: string[]
  globalSetup?: string[]
  include?: string[]
  exclude?: string[]
  isolate?: boolean
  env?: Record<string, string>
}

function project(name: string, options: Options) {
  return {
    test: {
      name,
      setupFiles: options.setupFiles ?? [],
      globalSetup: options.globalSetup ?? [],
      include: options.include ?? [`test/${name}/**/*.test.ts`],
      exclude: options.exclude ?? [],
      isolate: options.isolate ?? true,
      env: options.env ?? {},
      maxWorkers: 2,
      testTimeout: options.timeout,
      hookTimeout: options.timeout,
      expect: { poll: { timeout: minute / 2 } },
    },
  }
}

export default defineConfig({
  test: {
    projects: [
      project('style', { timeout: minute }),
      project('unit', { timeout: lowPriorityTimeout, exclude: [ofServer] }),
      project('unit-server', { timeout: lowPriorityTimeout, include: [ofServer], isolate: false }),
      project('property', { timeout: lowPriorityTimeout, setupFiles: ['test/support/property-seed.ts'] }),
      project('simulation', { timeout: lowPriorityTimeout, isolate: false }),
      project('differential', { timeout: 2 * minute, globalSetup: programs }),
      project('released', { timeout: 2 * minute, globalSetup: programs }),
      project('integration', { timeout: 2 * minute, globalSetup: programs }),
      project('threaded', {
        timeout: 2 * minute,
        globalSetup: programs,
        include: ofSockets,
        env: { IO_THREADS: '3' },
      }),
    ],
  },
})
