/*
 * Which suite a test belongs to, by what it needs and costs (docs/contributing.md, "Tests").
 *
 * A file's name decides first (`*.long.test.ts`, `*.release.test.ts`), then the lists below, then its folder.
 * A tag moves a test or group from there to a later suite: `test('name', { tags: 'long' }, ...)`.
 */
import { readFileSync } from 'node:fs'
import { matchesGlob } from 'node:path'

export const SUITES = ['short', 'long', 'release'] as const
export type Suite = (typeof SUITES)[number]

/** The other folders start processes or simulate whole appliances, and belong to the long suite. */
const SHORT_FOLDERS = /^test\/(style|unit|property)\//

/** The files that differ from their folders, as globs between `test/` and `.test.ts`. */
export const LISTED: Partial<Record<Suite, readonly string[]>> = {
  // Something cheap of each area.
  short: [
    'integration/{cluster/full-cache,control/serving,deploy/first-failover,package/third-party}',
    'integration/{persistence/debug-persistence,security/commands,sentinel/sentinel-damage}',
    'released/{backups,states}',
    'simulation/{all-types,attempts,clock-skew,excuses,mends,seeds}',
    'simulation/{restore/choices,damage/double-damage,disks/rewrite,full-sync/base}',
    'simulation/cluster/{mends,tools}',
    'simulation/{proxy/safety,quorum/safety,sentinel-core/scenarios}',
    'simulation/{sites/silent-proxy,verify/commands}',
  ],
  long: [
    // These need openssl, Redis or Prometheus.
    'unit/{cli/init,grafana/rules,health/renewal,io/handshake-pace,io/handshake-refusal,log/log}',
    // These take about four seconds of CPU time or more, or gigabytes.
    'property/{keyspace/database,memory/compaction,scripting/suspension,search/model}',
    'property/values/{json,stream,time-series,time-series-data,vector-set-data}',
    'property/{scripting/conversions,values/member-table,values/sketches,values/sorted-tree}',
    'unit/{commands/json/limits,commands/search/slices,keyspace/snapshot,node/damage}',
    'unit/commands/{search/large-documents,search/memory,time-series/keys,work-limit}',
    'unit/engine/{defrag,draws,every-write-room,full-arena,large-replies,too-long}',
    'unit/{control/cluster-metrics,digest/digests,health/server,support/supervise}',
    'unit/{keyspace/bucket-claim,node/out-of-room,node/saved-graphs}',
    'unit/persistence/{aof/aof,aof/aof-crashes,aof/aof-loader,rdb-saver}',
  ],
}

/** @param file a path from the root */
export function suiteOf(file: string): Suite {
  return (
    SUITES.find(suite => file.endsWith(`.${suite}.test.ts`)) ??
    SUITES.find(suite => LISTED[suite]?.some(glob => matchesGlob(file, `test/${glob}.test.ts`))) ??
    (SHORT_FOLDERS.test(file) ? 'short' : 'long')
  )
}

/** A suite looks for its tagged tests only in these files, because loading all would take minutes. */
export function hasTag(file: string, tag: string): boolean {
  const text = readFileSync(file, 'utf8')
  return text.includes(`tags: '${tag}'`) || (tag === 'release' && text.includes('withRepeats'))
}
