/*
 * The test projects, by what they prove (docs/contributing.md, "Tests").
 *
 * Two files run side by side, on a machine with two cores. Tests that start processes wait for what they want
 * to see, however long it takes, and each file has ports of its own, so a neighbour does not upset them.
 * Each suite runs the projects that only compute beside the others (.ci/test.ts). The tests of the short
 * suite's projects that have the tag `long` belong to the long suite.
 */
import { join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { LONG } from './.ci/long-tag.ts'
import { withoutProxy, withoutQuorum } from './test/differential/proxied.ts'

const minute = 60_000
/** Makes the programs that tests start, and counts how often they do. */
const programs = ['test/support/programs.ts', 'test/support/starts.ts']
/** After this time a test that starts processes has hung: it is many times what the longest one takes. */
const hungMs = 10 * minute
/** A whole run ends when no test has begun or ended for this long, so a test's own limit comes first. */
export const stallMs = hungMs + 2 * minute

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

/** The tests that run again as on a server with more than 16 GiB, where references are negative. */
const ofArena = [
  'test/unit/{commands,rdb}/**/*.test.ts',
  'test/unit/keyspace/{collection-claim,eviction,expire-cycle,freeing,snapshot}.test.ts',
  'test/unit/persistence/{rdb-loader,worker-image}.test.ts',
  'test/property/{memory/compaction,keyspace/slot-table}.test.ts',
  'test/property/values/{hash,set,sorted-set,rdb-values}.test.ts',
]

/** Those that run again with the largest granule. */
const ofGranule = [
  'test/unit/commands/keys/*.test.ts',
  'test/unit/engine/{every-write-room,full-arena}.test.ts',
  'test/unit/keyspace/{collection-claim,freeing,snapshot}.test.ts',
  'test/property/{memory/compaction,keyspace/arena,keyspace/slot-table}.test.ts',
  'test/property/values/{hash,set,sorted-set,rdb-values}.test.ts',
]

/** The tests that only render the chart. */
const ofChart = 'test/integration/helm/{chart,objects,cluster-objects,proxy-objects}.test.ts'

/** Whole deployments, installations and loads for which `make test` has no time. */
const longWaiting = [
  'test/{integration,differential,released}/**/*.long.test.ts',
  'test/differential/{dialects,file-exchange,generated-scripts,large-collections,sentinel-events}.test.ts',
  'test/integration/backup/s3.test.ts',
  'test/integration/benchmark/comparison.test.ts',
  'test/integration/cli/{quorum,stops}.test.ts',
  'test/integration/clients/{handover-clients,job-queues,script-clients}.test.ts',
  'test/integration/clients/{word-list,word-list-freeze,word-list-planned}.test.ts',
  'test/integration/cluster/{migration-guide,mixed,resharding,tool}.test.ts',
  'test/integration/control/grafana.test.ts',
  'test/integration/deploy/{appliance-password,deploy,migration}.test.ts',
  'test/integration/helm/{image,secrets}.test.ts',
  'test/integration/lab/lab.test.ts',
  'test/integration/package/{install,install-from-git}.test.ts',
  'test/integration/persistence/{append-only-exchange,snapshot-worker}.test.ts',
  'test/integration/replication/{divergence,final-failover,primary-reboot}.test.ts',
  'test/integration/replication/replication-{trouble,values}.test.ts',
  'test/integration/security/{every-command,fuzz-limits}.test.ts',
  'test/integration/sentinel/{busy,sentinel-mixed}.test.ts',
  'test/integration/server/{memory,wide-requests}.test.ts',
]

/** Searches over seeds or over the moments of a crash, and replays of whole random runs. */
const longComputing = [
  'test/{unit,property,simulation}/**/*.long.test.ts',
  'test/simulation/{checkers,finds,verdict}.test.ts',
  'test/simulation/{backup,cluster,cluster-quorum,quorum}/finds.test.ts',
  'test/simulation/full-sync/crashes.test.ts',
  'test/simulation/quorum/{founding-finds,lost-disks}.test.ts',
  'test/simulation/documents/documents.test.ts',
  'test/unit/keyspace/bucket-claim.test.ts',
]

/** These run in both suites, with other seeds in each (test/support/suite.ts). */
const seededSimulations = [
  'test/simulation/seeds.test.ts',
  'test/simulation/sentinel-core/{seeds,reboots}.test.ts',
]
const seededComparisons = [
  'test/differential/{across-types,collection,geo,key,stream,string}-commands.test.ts',
  'test/differential/{stream-replicas,sync-under-load}.test.ts',
]
const ofLongSuite = { HOLDFAST_TEST_SUITE: 'long' }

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
  '--no-incremental-marking',
  '--single-threaded-gc',
]

/**
 * Once such a buffer has been freed, glibc would take the next from its heap and clear it, though most of it is
 * never used. With a fixed threshold it maps each one.
 */
const allocator = { GLIBC_TUNABLES: 'glibc.malloc.mmap_threshold=1048576' }

interface Options {
  timeout?: number
  execArgv?: string[]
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
      tags: [{ name: LONG }, { name: 'release' }],
      setupFiles: ['test/support/equal-bytes.ts', ...(options.setupFiles ?? [])],
      globalSetup: options.globalSetup ?? [],
      include: options.include ?? [`test/${name}/**/*.test.ts`],
      exclude: options.exclude ?? [],
      isolate: options.isolate ?? true,
      env: options.env ?? {},
      maxWorkers: 2,
      execArgv: [...loader, ...(options.execArgv ?? [])],
      server: { deps: { external: [native] } },
      testTimeout: options.timeout ?? hungMs,
      hookTimeout: options.timeout ?? hungMs,
      expect: { poll: { timeout: 2 * minute } },
    },
  }
}

function withProcesses(name: string, options: Options = {}) {
  return project(name, { globalSetup: programs, ...options })
}

/** At its low priority such a test may take any time, so it has no limit of its own. */
function computing(name: string, options: Options) {
  return project(name, {
    timeout: 0,
    execArgv: collector,
    ...options,
    env: { ...allocator, ...options.env },
  })
}

function withoutLongFiles({ test }: ReturnType<typeof project>) {
  return { test: { ...test, exclude: [...test.exclude, ...longWaiting, ...longComputing] } }
}

export const suites = {
  short: {
    waiting: [
      project('style', {}),
      withProcesses('differential'),
      withProcesses('released'),
      withProcesses('integration', { exclude: [ofChart] }),
    ].map(withoutLongFiles),
    computing: [
      computing('unit', { exclude: [ofServer] }),
      computing('unit-server', { include: [ofServer], isolate: false }),
      computing('property', { setupFiles: ['test/support/property-seed.ts'], isolate: false }),
      computing('simulation', { isolate: false }),
      computing('chart', { include: [ofChart] }),
    ].map(withoutLongFiles),
  },
  long: {
    waiting: [
      withProcesses('long', { include: longWaiting }),
      withProcesses('threaded', { include: ofSockets, env: { IO_THREADS: '3' } }),
      withProcesses('epoll', { include: ofSockets, env: { IO_URING: 'no' } }),
      withProcesses('long-proxied', {
        include: ['test/differential/**/*.test.ts'],
        exclude: [...withoutQuorum, ...withoutProxy],
        env: { DIFFERENTIAL_SEED: process.env.DIFFERENTIAL_SEED ?? '1', PROXY: 'quorum' },
      }),
      withProcesses('long-proxied-async', { include: withoutQuorum, env: { PROXY: 'yes' } }),
      withProcesses('long-differential', { include: seededComparisons, env: ofLongSuite }),
    ],
    computing: [
      // Projects run in the order of their names, and the longest file must not be left alone at the end.
      computing('further-seeds', { include: seededSimulations, isolate: false, env: ofLongSuite }),
      computing('high-references', {
        include: ofArena,
        exclude: ['test/unit/commands/work-limit.test.ts'],
        setupFiles: ['test/support/property-seed.ts', 'test/support/high-references.ts'],
        isolate: false,
      }),
      computing('large-granule', {
        include: ofGranule,
        setupFiles: ['test/support/property-seed.ts', 'test/support/large-granule.ts'],
        isolate: false,
      }),
      computing('rules', {
        execArgv: [...collector, `--import=${new URL('test/rules/hooks.ts', import.meta.url)}`],
      }),
      computing('long-computing', {
        include: longComputing,
        setupFiles: ['test/support/property-seed.ts'],
        isolate: false,
      }),
    ],
  },
}

export default defineConfig({
  test: {
    projects: [
      ...Object.values(suites).flatMap(suite => [...suite.waiting, ...suite.computing]),
      // Only inside the cluster of `make kube-test`.
      ...(process.env.KUBE_CLUSTER ? [project('kube', { timeout: 15 * minute })] : []),
    ],
  },
})
