/*
 * Which files may import which others (docs/architecture.md, "Laws"), and that there are no import
 * cycles.
 */
import type { Source, Violation } from './source.ts'

/**
 * The floors of each part, the lowest first, by directory; directories on one line share a floor. A file may
 * import from its own floor and those below. A subdirectory may have a floor of its own.
 */
const floors: Record<string, string[][]> = {
  shared: [
    ['bytes', 'ports'],
    ['config', 'health', 'replication'],
    ['journal', 'resp'],
    ['acl', 'client', 'command', 'info', 'pubsub', 'tracking'],
    ['commands'],
    ['disk', 'net'],
    ['journal/keeper'],
    ['io'],
    ['control'],
  ],
  server: [
    ['memory'],
    ['values'],
    ['rdb'],
    ['keyspace'],
    ['digest'],
    ['log'],
    ['config'],
    ['observability'],
    ['engine'],
    ['scheduler'],
    ['cluster'],
    ['scripting'],
    ['migration'],
    ['cluster/migration'],
    ['persistence'],
    ['replication'],
    ['peers'],
    ['quorum'],
    ['verify'],
    ['catalog'],
    ['deployment', 'libraries', 'shared-config'],
    ['search'],
    ['backup', 'site'],
    ['health'],
    ['subsystems.ts'],
    ['info'],
    ['commands'],
    ['node'],
    ['control'],
    ['warm-up'],
    ['io'],
  ],
  cli: [
    ['become.ts', 'core/errors'],
    ['core/io'],
    ['core/pod'],
    ['core/output'],
    ['core/flags'],
    ['core/local'],
    ['core/connect'],
    ['core/files'],
    ['core/deployment'],
    ['core/operation'],
    ['core/sites'],
    ['jobs/check'],
    ['jobs/settings'],
    ['jobs/members'],
    ['jobs/failover'],
    ['jobs/site'],
    ['jobs/cluster'],
    ['jobs/status'],
    ['jobs/backups'],
    ['jobs/restore'],
    ['jobs/import'],
    ['jobs/growth'],
    ['jobs/verify'],
    ['jobs/drill'],
    ['jobs/prompt'],
    ['kubernetes', 'library', 'appliance'],
    ['init'],
    ['commands'],
  ],
  proxy: [['config'], ['core'], ['control'], ['io']],
  sentinel: [['core'], ['config'], ['engine'], ['info'], ['commands'], ['node'], ['control'], ['io']],
}

/** The part and the number of a file's floor; -1 if its directory has none. A part's entry points are on top. */
function floorOf(path: string): { part: string; floor: number } | undefined {
  const [part = '', directory = '', file] = path.split('/')
  const storeys = floors[part]
  if (storeys === undefined) return undefined
  const floor = (name: string): number => storeys.findIndex(storey => storey.includes(name))
  if (file === undefined) return { part, floor: floor(directory) === -1 ? storeys.length : floor(directory) }
  const own = floor(`${directory}/${file}`)
  return { part, floor: own === -1 ? floor(directory) : own }
}

/** The floors that contain the data, the lowest first. */
const data = ['server/memory/', 'server/values/', 'server/rdb/', 'server/keyspace/']

/** What the users of the jobs may import. They share a floor, and never import each other. */
const toJobs = ['cli/become.ts', 'cli/core/', 'cli/jobs/', 'server/', 'sentinel/', 'proxy/', 'shared/']

/** Of the project's own files, a file whose path starts with `from` may import only those below `only`. */
const directions = [
  { from: 'shared/', only: ['shared/'] },
  { from: 'server/', only: ['server/', 'shared/'] },
  { from: 'sentinel/', only: ['sentinel/', 'shared/'] },
  { from: 'proxy/', only: ['proxy/', 'shared/'] },
  ...['cli/kubernetes/', 'cli/library/', 'cli/appliance/'].map(from => ({ from, only: [from, ...toJobs] })),
  { from: 'server/memory/', only: ['server/memory/', 'shared/bytes/'] },
  { from: 'server/values/', only: ['server/memory/', 'server/values/', 'shared/'] },
  { from: 'server/rdb/', only: ['server/memory/', 'server/values/', 'server/rdb/', 'shared/'] },
  { from: 'server/keyspace/', only: [...data, 'shared/'] },
  { from: 'server/digest/', only: [...data, 'server/digest/', 'shared/'] },
  { from: 'server/log/', only: ['server/log/', 'shared/'] },
  { from: 'server/config/', only: ['server/config/', 'shared/'] },
  { from: 'server/observability/', only: ['server/config/', 'server/observability/', 'shared/'] },
  {
    from: 'server/engine/',
    only: [...data, 'server/log/', 'server/config/', 'server/observability/', 'server/engine/', 'shared/'],
  },
  {
    from: 'sentinel/core/',
    only: [
      'sentinel/core/',
      'shared/bytes/',
      'shared/ports/',
      'shared/replication/',
      'shared/resp/reply.ts',
      'shared/health/clocks.ts',
    ],
  },
]

/**
 * `redis-server --sentinel` is a sentinel: the entry point loads it, and no other file of the server knows
 * it.
 */
const sentinelEntry = { from: 'server/main.ts', to: 'sentinel/boot.ts' }

export function importDirection(source: Source): Violation[] {
  const found: Violation[] = []
  const own = floorOf(source.path)
  if (own?.floor === -1)
    found.push({ where: source.path, what: 'its directory has no floor in test/style/imports.ts' })
  for (const { target, line } of source.imports) {
    if (target === undefined) continue
    if (source.path === sentinelEntry.from && target === sentinelEntry.to) continue
    const other = floorOf(target)
    const climbs = own !== undefined && other?.part === own.part && other.floor > own.floor
    const strays = directions.some(
      ({ from, only }) => source.path.startsWith(from) && !only.some(to => target.startsWith(to)),
    )
    if (climbs || strays) found.push({ where: `${source.path}:${line}`, what: `must not import ${target}` })
  }
  return found
}

/** One violation per import cycle, including type imports. */
export function importCycles(sources: Source[]): Violation[] {
  const edges = new Map(sources.map(source => [source.path, source.imports.map(({ target }) => target)]))
  const found: Violation[] = []
  const done = new Set<string>()
  const trail: string[] = []

  function visit(path: string): void {
    const seenAt = trail.indexOf(path)
    if (seenAt >= 0) {
      found.push({ where: path, what: `imports itself: ${[...trail.slice(seenAt), path].join(' -> ')}` })
      return
    }
    if (done.has(path)) return
    trail.push(path)
    for (const target of edges.get(path) ?? []) if (target !== undefined && edges.has(target)) visit(target)
    trail.pop()
    done.add(path)
  }
  for (const path of edges.keys()) visit(path)
  return found
}
