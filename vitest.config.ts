/*
 * The test projects, by what they prove (docs/contributing.md, "Tests").
 *
 * Two files run side by side, on a machine with two cores. Tests that start processes wait for what they want
 * to see, however long it takes, and each file has ports of its own, so a neighbour does not upset them.
 * .ci/suites.ts assigns the files of the plain projects to the suites. A variant runs some of them again.
 */
import { join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { LongestFirst } from './.ci/sequencer.ts'
import type { Suite } from './.ci/suites.ts'
import { inLongSuite, withoutProxy, withoutQuorum, withShards } from './test/differential/proxied.ts'

const minute = 60_000
/** After this time a test that starts processes has hung: it is many times what the longest one takes. */
const hungMs = 10 * minute
/** A whole run ends when no test has begun or ended for this long, so a test's own limit comes first. */
export const stallMs = hungMs + 2 * minute

/** These change their process, so each gets one. The other files share modules, which take long to load. */
const ofProcess = [
  'test/unit/{control,io,support,warm-up}/**/*.test.ts',
  'test/unit/{appliance/targets,backup/directory-store,backup/identity,backup/s3-store,log/log}.test.ts',
  'test/unit/{cli/attention,cli/init,cli/quantities,memory/granule}.test.ts',
  'test/unit/kubernetes/{former-primary,role-label}.test.ts',
  'test/unit/scripting/{costs,kept-scripts}.test.ts',
]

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
  'test/unit/keyspace/{collection-claim,freeing,snapshot}.test.ts',
  'test/property/{memory/compaction,keyspace/arena,keyspace/slot-table}.test.ts',
  'test/property/values/{hash,set,sorted-set,rdb-values}.test.ts',
]

/** The costliest of them, which get both changes of the arena at once only in the release suite. */
const costlyOfGranule = [
  'test/unit/keyspace/collection-claim.test.ts',
  'test/property/{memory/compaction,values/hash}.test.ts',
]

/** These limit the arena to a few segments, which leaves no room above 16 GiB. */
const ofFullArena = 'test/unit/engine/{every-write-room,full-arena}.test.ts'

/** The tests that only render the chart. */
const ofChart = 'test/integration/helm/{chart,objects,*-objects,roles,values}.test.ts'

/** These run again with further seeds (test/support/suite.ts). */
const seededComputations = [
  'test/simulation/sentinel-core/{pace,reboots,seeds}.test.ts',
  'test/property/{keyspace/database,values/json,values/stream,values/time-series}.test.ts',
  'test/unit/persistence/aof/aof-crashes.test.ts',
]
const seededComparisons = [
  'test/differential/{across-types,collection,geo,key,stream,string}-commands.test.ts',
  'test/differential/{shards,stream-replicas,sync-under-load}.test.ts',
]
const ofReleaseSuite = { HOLDFAST_TEST_SUITE: 'release' }

/** The tests of sockets, which run again with I/O threads, and in Node's event loop. */
const ofSockets = [
  'test/integration/security/{connections,socket-limits}.test.ts',
  'test/integration/server/{large-replies,live-changes,server-clients}.test.ts',
  'test/differential/protocol.test.ts',
]
/** Node's event loop also has to carry writes through the URL and a failover. */
const ofProxy = ['test/integration/proxy/proxy.long.test.ts']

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
      tags: [{ name: 'long' }, { name: 'release' }],
      setupFiles: ['test/support/cost.ts', 'test/support/equal-bytes.ts', ...(options.setupFiles ?? [])],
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
  // With the empty variable, `up` and the library make no password.
  const env = { HOLDFAST_PASSWORD: '', ...options.env }
  return project(name, { globalSetup: ['test/support/programs.ts'], ...options, env })
}

/** At its low priority such a test may take any time, so it has no limit of its own. */
function computing(name: string, options: Options) {
  return project(name, {
    timeout: 0,
    isolate: false,
    execArgv: collector,
    ...options,
    env: { ...allocator, ...options.env },
  })
}

function inArena(name: string, kinds: string[], include: string[], exclude: string[] = []) {
  return computing(name, {
    include,
    exclude: ['test/unit/commands/work-limit.test.ts', ...exclude],
    setupFiles: ['property-seed', ...kinds].map(file => `test/support/${file}.ts`),
  })
}

export type Projects = Record<'waiting' | 'computing', ReturnType<typeof project>[]>

export const plain: Projects = {
  waiting: [
    project('style', {}),
    withProcesses('differential'),
    withProcesses('released'),
    withProcesses('integration', { exclude: [ofChart] }),
  ],
  computing: [
    computing('unit', { exclude: ofProcess }),
    computing('unit-isolated', { include: ofProcess, isolate: true }),
    computing('property', { setupFiles: ['test/support/property-seed.ts'] }),
    computing('simulation', { include: ['test/{simulation,jobs}/**/*.test.ts'] }),
    computing('rules', {
      execArgv: [...collector, `--import=${new URL('test/rules/hooks.ts', import.meta.url)}`],
      isolate: true,
    }),
    computing('chart', { include: [ofChart], isolate: true }),
  ],
}

/** The long suite has each variation once, and the release suite the rest of their product. */
export const variants: Record<Suite, Projects> = {
  short: { waiting: [], computing: [] },
  long: {
    waiting: [
      withProcesses('threaded', { include: ofSockets, env: { IO_THREADS: '3' } }),
      withProcesses('node-loop', { include: ofSockets, env: { HOLDFAST_EVENT_LOOP: '0' } }),
      withProcesses('proxied', { include: inLongSuite, exclude: withoutQuorum, env: { PROXY: 'quorum' } }),
      withProcesses('proxied-async', {
        include: inLongSuite.filter(file => withoutQuorum.includes(file)),
        env: { PROXY: 'yes' },
      }),
    ],
    computing: [inArena('largest-arena', ['large-granule', 'high-references'], ofGranule, costlyOfGranule)],
  },
  release: {
    waiting: [
      withProcesses('proxy-node-loop', { include: ofProxy, env: { HOLDFAST_EVENT_LOOP: '0' } }),
      withProcesses('threaded-node-loop', {
        include: ofSockets,
        env: { IO_THREADS: '3', HOLDFAST_EVENT_LOOP: '0' },
      }),
      withProcesses('further-proxied', {
        include: ['test/differential/**/*.test.ts'],
        exclude: [...inLongSuite, ...withoutQuorum, ...withoutProxy],
        env: { PROXY: 'quorum' },
      }),
      withProcesses('further-proxied-async', {
        include: withoutQuorum,
        exclude: inLongSuite,
        env: { PROXY: 'yes' },
      }),
      withProcesses('sharded', {
        include: withShards,
        setupFiles: ['test/support/shard-refusals.ts'],
        env: { PROXY: 'shards' },
      }),
      withProcesses('further-comparisons', { include: seededComparisons, env: ofReleaseSuite }),
    ],
    computing: [
      computing('further-seeds', {
        include: seededComputations,
        setupFiles: ['test/support/property-seed.ts'],
        env: ofReleaseSuite,
      }),
      inArena('high-references', ['high-references'], ofArena),
      inArena('large-granule', ['large-granule'], [...ofGranule, ofFullArena]),
      inArena('further-largest-arena', ['large-granule', 'high-references'], costlyOfGranule),
    ],
  },
}

export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    projects: [
      ...[plain, ...Object.values(variants)].flatMap(each => [...each.waiting, ...each.computing]),
      // Only inside the cluster of `make kube-test`.
      ...(process.env.KUBE_CLUSTER ? [project('kube', { timeout: 15 * minute })] : []),
    ],
  },
})
