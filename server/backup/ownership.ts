/**
 * Works out which deployment each folder of a store belongs to. A server never negotiates for a folder: if it
 * cannot be sure that one is its own, it begins another (`identity.ts`). So two deployments never contend,
 * and a store needs no lock. Afterwards, retention and the tools draw the same conclusions from the folders'
 * facts.
 *
 * A deployment that is wiped or moved goes on in new folders. It is then the *heir* of the former one, which
 * is its *predecessor*; a chain of these is a *lineage*. A copy that runs beside its original is no heir.
 */
import { type Fact, factsIn, UNOWNED, valuesOf } from './facts.ts'
import { HOUR_MS, isShardFolder, isUnsharded, timeIn, UNSHARDED } from './layout.ts'
import type { Listed } from './store.ts'

/** The last archiver may still be uploading while its successor begins, or have another clock. */
const OVERLAP_MS = 5000
/** A deployment that has written nothing for this long is not merely idle. */
export const SILENCE_MS = 60_000
/**
 * Only facts from so soon after its beginning show where a deployment comes from. A server that joins it
 * later may have belonged to any other before.
 */
const FOUNDING_MS = HOUR_MS

export interface Folder {
  readonly name: string
  readonly facts: readonly Fact[]
  /** The time of its last object. */
  readonly endMs: number
}

/** The folder of a deployment without cluster mode, or those of all shards that a cluster has had. */
export interface Deployment {
  readonly folders: readonly Folder[]
  readonly facts: readonly Fact[]
  /** When it first recorded a place; 0 if it has no facts. */
  readonly beganMs: number
  readonly endMs: number
}

/** Yields the folders that it needs listed, so that it runs in a server's task and in a tool. */
export type Listing<T> = Generator<string, T, Listed[]>

function lastTimeIn(listed: readonly Listed[]): number {
  return listed.reduce((last, { name }) => Math.max(last, timeIn(name) || 0), 0)
}

/**
 * Reads all deployments of the store. The folders in `live` are known to be in use, so their end is Infinity.
 */
export function* readDeployments(live: readonly string[] = []): Listing<Deployment[]> {
  const folders: Folder[] = []
  for (const name of (yield '').map(each => each.name).sort()) {
    if (!isShardFolder(name)) continue
    const facts = factsIn(yield `${name}/facts/`)
    const lastMs = live.includes(name)
      ? Infinity
      : lastTimeIn(yield `${name}/log/${lastTimeIn(yield `${name}/log/`)}/`)
    folders.push({ name, facts, endMs: Math.max(lastMs, facts.at(-1)?.timeMs ?? 0) })
  }
  return deploymentsOf(folders)
}

/** `first`, and all that a chain of `leadsTo` reaches from it. */
function closure<T>(first: T, all: Iterable<T>, leadsTo: (from: T, to: T) => boolean): T[] {
  const found = new Set([first])
  for (const from of found) for (const to of all) if (!found.has(to) && leadsTo(from, to)) found.add(to)
  return [...found]
}

/** Groups the folders into deployments by their `with` facts, the oldest deployment first. */
export function deploymentsOf(all: readonly Folder[]): Deployment[] {
  const peers = new Map(all.map(folder => [folder, new Set(valuesOf(folder.facts, 'with'))]))
  const names = (one: Folder, other: Folder): boolean => peers.get(one)!.has(other.name)
  const unowned = new Set(
    all.filter(
      each => each.facts.length === 0 && !isUnsharded(each.name) && !all.some(one => names(one, each)),
    ),
  )
  const belongs = (a: Folder, b: Folder): boolean =>
    names(a, b) || names(b, a) || (unowned.has(a) && unowned.has(b))
  const deployments: Deployment[] = []
  const left = new Set(all)
  for (const first of left) {
    const folders = closure(first, left, belongs)
    for (const folder of folders) left.delete(folder)
    const facts = folders.flatMap(each => each.facts).sort((a, b) => a.timeMs - b.timeMs)
    const endMs = Math.max(...folders.map(each => each.endMs))
    const beganMs = facts.find(({ kind }) => kind === 'place')?.timeMs ?? 0
    deployments.push({ folders, facts, beganMs, endMs })
  }
  return deployments.sort((a, b) => a.beganMs - b.beganMs)
}

export function ownerOf(folder: string, all: readonly Deployment[]): Deployment | undefined {
  return all.find(({ folders }) => folders.some(({ name }) => name === folder))
}

function foundedWith(
  { facts, beganMs }: Deployment,
  kind: 'place' | 'from',
  values: readonly string[],
): boolean {
  return facts.some(
    fact => fact.kind === kind && fact.timeMs <= beganMs + FOUNDING_MS && values.includes(fact.value),
  )
}

/** Whether `heir` has begun on a host, port and directory that `former` had used. */
function isInPlaceOf(heir: Deployment, former: Deployment): boolean {
  return foundedWith(heir, 'place', valuesOf(former.facts, 'place'))
}

/**
 * A replica may be promoted by hand, archive to folders of its own, and then follow its old primary again. If
 * `branch` is such an *abandoned* history, this returns the deployment that it came from and went back to. An
 * abandoned history is neither an heir nor a predecessor.
 */
export function abandonedFor(branch: Deployment, all: readonly Deployment[]): Deployment | undefined {
  const into = branch.facts.findLast(({ kind }) => kind === 'into')
  if (into === undefined || branch.endMs > into.timeMs + OVERLAP_MS) return undefined
  const origins = closure(branch, all, (each, origin) => foundedWith(each, 'from', namesOf(origin)))
  const joined = ownerOf(into.value, origins)
  return joined !== undefined && joined.beganMs < branch.beganMs ? joined : undefined
}

function namesOf({ facts, folders }: Deployment): string[] {
  return [...folders.map(({ name }) => name), ...(facts.length === 0 ? [UNOWNED] : [])]
}

/**
 * Whether `heir` may be `former` after a wipe or a move. It must have begun at a place of `former`, or with
 * its files. And `former` must have ended by then, or have gone on only until it became a replica of `heir`.
 * If it has kept running, `heir` is a copy.
 */
export function succeeds(heir: Deployment, former: Deployment, all: readonly Deployment[]): boolean {
  const graceMs = heir.endMs - former.endMs > SILENCE_MS ? OVERLAP_MS : 0
  const joined = former.facts.findLast(({ kind, value }) => kind === 'into' && ownerOf(value, [heir]))
  const untilMs = Math.max(heir.beganMs + graceMs, joined ? joined.timeMs + OVERLAP_MS : 0)
  if (former.beganMs >= heir.beganMs || former.endMs > untilMs) return false
  if (abandonedFor(heir, all) || abandonedFor(former, all)) return false
  return foundedWith(heir, 'from', namesOf(former)) || isInPlaceOf(heir, former)
}

/**
 * The heirs of `former`. A deployment that has started on its files while an earlier heir was running is only
 * a copy.
 */
function heirsOf(former: Deployment, all: readonly Deployment[]): Deployment[] {
  const heirs = all.filter(each => succeeds(each, former, all))
  const isLate = ({ beganMs }: Deployment): boolean =>
    heirs.some(other => other.beganMs + SILENCE_MS < beganMs && other.endMs > beganMs)
  return heirs.filter(heir => isInPlaceOf(heir, former) || !isLate(heir))
}

/**
 * The deployments that may still need the history of `former`: its heirs and, for the folder that deployments
 * of 0.3.0 share, all that have come from it.
 */
export function claimantsOf(former: Deployment, all: readonly Deployment[]): Deployment[] {
  const isShared = former.folders[0]!.name === UNSHARDED
  return [...heirsOf(former, all), ...all.filter(each => isShared && foundedWith(each, 'from', [UNSHARDED]))]
}

/** A deployment and its predecessors, the latest first. */
export function lineageOf(deployment: Deployment, all: readonly Deployment[]): Deployment[] {
  const inherits = (heir: Deployment, former: Deployment): boolean =>
    succeeds(heir, former, all) && heirsOf(former, all).includes(heir)
  return closure(deployment, all, inherits).sort((a, b) => b.beganMs - a.beganMs)
}

/**
 * The time from which the retention of a predecessor counts: when it has ended and its first heir has begun.
 * The next deployment in the lineage need not be that heir, because it may have run beside the predecessor.
 */
export function succeededMs(
  former: Deployment,
  lineage: readonly Deployment[],
  all: readonly Deployment[],
): number {
  const heirs = heirsOf(former, all).filter(heir => lineage.includes(heir))
  return Math.max(former.endMs, Math.min(...heirs.map(({ beganMs }) => beganMs)))
}
