/*
 * The test projects, by what they prove (docs/contributing.md, "Tests").
 *
 * Two files run side by side, on a machine with two cores. Tests that start processes wait for what they want
 * to see, however long it takes, and each file has ports of its own, so a neighbour does not upset them.
 * `make test` runs the projects that only compute beside the others (.ci/test.ts).
 */
import { join } from 'node:path'
import { defineConfig } from 'vitest/config'

const minute = 60_000
/** Makes the programs that tests start, and counts how often they do. */
const programs = ['test/support/programs.ts', 'test/support/starts.ts']
/** The projects that start no servers. At their low priority, a test may take many times as long as usual. */
export const computing = ['unit', 'unit-server', 'property', 'simulation', 'chart']
const lowPriorityTimeout = 20 * minute

/** Loading their modules takes longer than most of these files, so they share them. */
const sharing = [
  'acl',
  'bytes',
  'cluster',
  'command',
  'commands',
  'config',
  'engine',
  'keyspace',
  'migration',
  'node',
  'persistence',
  'rdb',
  'replication',
  'resp',
  'sentinel',
  'values',
]
const ofServer = `test/unit/{${sharing}}/**/*.test.ts`

/** The tests that only render the chart. */
const ofChart = 'test/integration/helm/{chart,objects,cluster-objects}.test.ts'

/** Whole deployments and installations for which `make test` has no time: `make test SUITE=long`. */
export const long = [
  'test/integration/**/*.long.test.ts',
  'test/integration/clients/job-queues.test.ts',
  'test/integration/clients/word-list-freeze.test.ts',
  'test/integration/cluster/migration-guide.test.ts',
  'test/integration/deploy/migration.test.ts',
  'test/integration/helm/image.test.ts',
  'test/integration/lab/lab.test.ts',
  'test/integration/package/install-from-git.test.ts',
]

/** The tests of sockets, which run again with I/O threads, and without io_uring. */
const ofSockets = [
  'test/integration/security/{connections,socket-limits}.test.ts',
  'test/integration/server/{large-replies,live-changes,server-clients}.test.ts',
  'test/differential/protocol.test.ts',
]

/**
 * Node itself loads all modules but the files of tests, and keeps what it has compiled for the next process.
 * Vite would turn each imported name into a getter. Programs that a test starts inherit none of this.
 */
const native = /(?<!\.test)\.ts$/
const cache = JSON.stringify(join(import.meta.dirname, 'node_modules/.cache/node-compile-cache'))
const useCache = `process.getBuiltinModule('node:module').enableCompileCache(${cache})`
const loader = [
  `--import=data:text/javascript,${encodeURIComponent(useCache)}`,
  `--import=${new URL('shared/io/typescript-modules.ts', import.meta.url)}`,
]

/**
 * Tests that compute make thousands of servers with megabytes of buffers each, for which V8 would collect the
 * whole heap again and again.
 */
const collector = [
  '--external-memory-accounted-in-global-limit',
  '--initial-old-space-size=512',
  '--single-threaded-gc',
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
      setupFiles: ['test/support/equal-bytes.ts', ...(options.setupFiles ?? [])],
      globalSetup: options.globalSetup ?? [],
      include: options.include ?? [`test/${name}/**/*.test.ts`],
      exclude: options.exclude ?? [],
      isolate: options.isolate ?? true,
      env: options.env ?? {},
      maxWorkers: 2,
      execArgv: computing.includes(name) ? [...loader, ...collector] : loader,
      server: { deps: { external: [native] } },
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
      project('property', {
        timeout: lowPriorityTimeout,
        setupFiles: ['test/support/property-seed.ts'],
        isolate: false,
      }),
      project('simulation', { timeout: lowPriorityTimeout, isolate: false }),
      project('chart', { timeout: lowPriorityTimeout, include: [ofChart] }),
      project('differential', { timeout: 2 * minute, globalSetup: programs }),
      project('released', { timeout: 2 * minute, globalSetup: programs }),
      project('integration', { timeout: 2 * minute, globalSetup: programs, exclude: [ofChart, ...long] }),
      project('long', { timeout: 2 * minute, globalSetup: programs, include: long }),
      project('threaded', {
        timeout: 2 * minute,
        globalSetup: programs,
        include: ofSockets,
        env: { IO_THREADS: '3' },
      }),
      project('epoll', {
        timeout: 2 * minute,
        globalSetup: programs,
        include: ofSockets,
        env: { IO_URING: 'no' },
      }),
      // Only inside the cluster of `make kube-test`.
      ...(process.env.KUBE_CLUSTER ? [project('kube', { timeout: 15 * minute })] : []),
    ],
  },
})
