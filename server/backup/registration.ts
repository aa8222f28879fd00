/** Writes the facts (`facts.ts`) from which `ownership.ts` works out whose folder this is. */
import type { Cluster } from '../cluster/cluster.ts'
import type { Server } from '../engine/server.ts'
import { runTask, type Task } from '../scheduler/task.ts'
import { type Fact, UNOWNED, valuesOf } from './facts.ts'
import type { HeldLog } from './held-log.ts'
import type { FolderChoice } from './identity.ts'
import type { Lane } from './lane.ts'
import { isShardFolder, isUnsharded, shardOf, suffixOf, UNSHARDED } from './layout.ts'
import { retentionOf } from './reach.ts'
import { StoredFolder } from './stored-folder.ts'

/** Another shard of the cluster. */
export interface Peer {
  readonly folder: string
  /** Whether that shard has slots, and we are sure of the name of its folder. Only then is it recorded. */
  readonly isCertain: boolean
}

/** The cluster's other shards. Only primaries count, as a replica may not know its folder yet. */
export function peersIn(cluster: Cluster | null, ownFolder = ''): Peer[] {
  const others = [...(cluster?.state.members.values() ?? [])].filter(
    ({ isPrimary, shardId }) => isPrimary && isShardFolder(shardId) && shardId !== shardOf(ownFolder),
  )
  return others.map(({ shardId, backupSuffix, slotCount }) => ({
    folder: shardId + (backupSuffix ?? ''),
    isCertain: slotCount > 0 && backupSuffix !== null,
  }))
}

/** Records, in the background, that the primary of `last` has become a replica of that of `folder`. */
export function recordJoin(lane: Lane, last: string, folder: string, timeMs: number): void {
  runTask(
    lane.retrying(function* () {
      yield* new StoredFolder(lane, last).record({ timeMs, kind: 'into', value: folder })
    }),
  )
}

export interface Owner {
  readonly held: HeldLog
  readonly folderChoice: FolderChoice
  peers(): Peer[]
  /** Undefined without a second site. */
  siteRole(): 'active' | 'left' | undefined
}

export class Registration {
  private readonly server: Server
  private readonly owner: Owner
  private readonly folder: StoredFolder
  /**
   * The folder's facts. They are cached only after a complete update, because an unmounted store lists
   * nothing.
   */
  private known: Fact[] | null = null

  constructor(server: Server, owner: Owner, folder: StoredFolder) {
    this.server = server
    this.owner = owner
    this.folder = folder
  }

  /** Whether the store has yet to be told that the other site has taken over. */
  get owesEnd(): boolean {
    return this.owner.siteRole() === 'left' && valuesOf(this.known ?? [], 'site').at(-1) !== 'left'
  }

  /** Whether, by the last update, another archiver has begun a history in the folder. */
  get hasHistory(): boolean {
    return this.known?.some(({ kind }) => kind === 'start' || kind === 'gap') === true
  }

  /** Makes the next update read the facts again, because the store may have been emptied. */
  forget(): void {
    this.known = null
  }

  /** @throws StoreError */
  *update(): Task {
    const { folder, owner, server } = this
    const { held, folderChoice } = owner
    const known = this.known ?? (yield* folder.facts())
    const wanted: [Fact['kind'], string][] = []
    // A node with data but no `backup.state` is from 0.3.0 or earlier. In a cluster, its folder was its
    // shard's ID.
    const origin = folderChoice.origin === UNSHARDED ? shardOf(folder.name) : folderChoice.origin
    if (isUnsharded(folder.name) || suffixOf(folder.name) !== '') {
      const isKin = origin !== null && (isUnsharded(folder.name) || shardOf(origin) === shardOf(folder.name))
      if (isKin && origin !== folder.name) wanted.push(['from', origin])
    } else if (known.length === 0 && (yield* folder.snapshots()).length > 0) wanted.push(['from', UNOWNED])
    wanted.push(['place', folderChoice.place])
    if (folder.name !== UNSHARDED) wanted.push(['retention', `${retentionOf(server)}`])
    for (const peer of owner.peers()) if (peer.isCertain) wanted.push(['with', peer.folder])
    if (server.keyspace.keys() > 0 || held.hasFlushedKeys) wanted.push(['data', 'yes'])
    if (owner.siteRole() !== undefined) wanted.push(['site', owner.siteRole()!])
    for (const [kind, value] of wanted) {
      const values = valuesOf(known, kind)
      if (kind === 'retention' || kind === 'site' ? values.at(-1) === value : values.includes(value)) continue
      const fact = { timeMs: Math.max(held.last!.timeMs, Math.floor(server.keyspace.state.now)), kind, value }
      yield* folder.record(fact, kind === 'place' ? folderChoice.placeText : '')
      known.push(fact)
    }
    this.known = known
  }
}
