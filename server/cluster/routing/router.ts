/**
 * Decides whether this node serves a request, or which error sends its client elsewhere. `serves` answers for
 * the engine's short path; `route` makes the whole decision, in Redis's order, on the long one.
 */

import { SLOT_COUNT, slotOfDatabase } from '../../../shared/bytes/key-slot.ts'
import { type Client, clientState, type Queued } from '../../../shared/client/client.ts'
import { routedCursor, slotOfArgument, usesDatabase } from '../../../shared/command/argument-slot.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import { fitsScript } from '../../../shared/command/nesting.ts'
import type { Args } from '../../../shared/resp/args.ts'
import {
  crossSlotError,
  strayChannelError,
  USE_DATABASE,
  undeclaredKeyError,
} from '../../../shared/resp/proxy-shards.ts'
import { requestsOfExec } from '../../engine/exec-requests.ts'
import {
  CROSS_SLOT,
  declaredSlot,
  hasShardChannels,
  NO_SLOT,
  routedArguments,
  slotOfRequest,
} from '../../engine/request-slot.ts'
import type { RoutedScript, Router } from '../../engine/router.ts'
import type { Server } from '../../engine/server.ts'
import { usesIpv6, usesTls } from '../client-network.ts'
import type { ClusterNode } from '../cluster-node.ts'
import { whereIs } from '../core/advice.ts'
import type { Topology } from '../topology.ts'
import { surveyLegs } from './leg-survey.ts'
import { OpenSlots } from './open-slots.ts'
import { SlotStats } from './slot-stats.ts'

const clusterErrors = {
  crossSlot: "CROSSSLOT Keys in request don't hash to the same slot",
  tryAgain: 'TRYAGAIN Multiple keys request during rehashing of slot',
  moving: 'TRYAGAIN Slots are moving',
  noRoom: 'TRYAGAIN The notes on the keys of moving slots have no room for this request; finish those moves',
  down: 'CLUSTERDOWN The cluster is down',
  downForWrites: 'CLUSTERDOWN The cluster is down and only accepts read commands',
  notServed: 'CLUSTERDOWN Hash slot not served',
} as const

const FIXED_DATABASE = 'A transaction or script cannot change the database in cluster mode'

const { asked, master, multi, readsReplica } = clientState

export class SlotRouter implements Router {
  readonly topology: Topology
  readonly stats: SlotStats
  readonly openSlots: OpenSlots
  readonly surveyLegs: Router['surveyLegs'] = surveyLegs
  /** The slot of the request that `route` has looked at last, or `NO_SLOT`. */
  private slot: number
  private readonly server: Server

  constructor(server: Server, topology: Topology) {
    this.server = server
    this.topology = topology
    this.stats = new SlotStats(server)
    this.openSlots = new OpenSlots(server, topology)
    this.slot = NO_SLOT
  }

  serves(entry: CommandEntry, args: Args, db: number): boolean {
    const slot = slotOfRequest(entry, args, db)
    if (slot < 0) return slot === NO_SLOT
    const { topology, server } = this
    server.keyspace.slots.expected = slot
    return topology.settled[slot] === 1 && topology.isUp && server.migratingKeys.pausedSlots.size === 0
  }

  route(client: Client, entry: CommandEntry, args: Args, flags: number): string | null {
    this.slot = NO_SLOT
    if (client.has(master)) return null
    if (client.has(multi) && changesDatabase(client, entry, args)) return `ERR ${FIXED_DATABASE}`
    const requests =
      entry.name === 'exec' && client.queue !== null ? requestsOfExec(client.queue, args) : [{ entry, args }]
    const { topology } = this
    let slot = NO_SLOT
    for (const request of requests) {
      const own = slotOfRequest(request.entry, request.args, client.db)
      if (own === NO_SLOT || own === slot) continue
      if (slot !== NO_SLOT) return crossSlot(client, requests)
      slot = own === CROSS_SLOT ? firstSlot(request) : own
      if (topology.owner(slot) === null) return this.advised(clusterErrors.notServed)
      if (own === CROSS_SLOT) return crossSlot(client, requests)
    }
    if (slot === NO_SLOT) return client.link?.isRouted ? this.routeWithoutKeys(client, entry, args) : null
    this.slot = this.server.keyspace.slots.expected = slot
    if (topology.isUp && topology.settled[slot] === 1) return null
    const channels = requests.some(request => hasShardChannels(request.entry))
    const writes = (flags & flagBit.write) !== 0
    const down = topology.isUp ? null : this.whileDown(channels, writes)
    if (down !== null) return this.advised(down)

    const owner = topology.owner(slot)!
    const mayRead = (channels || client.has(readsReplica)) && !writes
    const here = owner === topology.myself || (mayRead && topology.isOfOurShard(slot))
    const target = here ? topology.migrating.get(slot) : undefined
    const importing =
      target === undefined && topology.importing.has(slot) && (mayRead || topology.myself.isPrimary)
    // MIGRATE moves what is here, and can move keys back.
    if ((importing || target !== undefined) && (entry.flags & flagBit.moves_keys) !== 0)
      return importing || client.db !== 0 ? null : this.lackOfRoom(requests, true)
    const holder = topology.strayHolders.get(slot)?.find(node => node.shardId !== target?.shardId)
    if (here && client.db !== 0 && !channels) {
      // Scripts use keys that they do not name, so a database is served only while it is whole.
      if (holder !== undefined) return strayed(whereIs(holder))
      if (this.openSlots.isInDoubt(slot)) return strayed(whereIs(topology.myself))
      return target === undefined ? null : clusterErrors.moving
    }
    // RESTORE-ASKING may be bringing that very key.
    if (here && holder !== undefined && (flags & flagBit.asking) === 0 && this.presence(requests).missing)
      return strayed(whereIs(holder))
    // Our copy may be older than the target's, and a write to it would be dropped when the slot moves on.
    if (here && !channels && this.openSlots.isInDoubt(slot) && (!target || this.presence(requests).present))
      return strayed(whereIs(topology.myself))
    if (target !== undefined) {
      // EXEC decides for all keys. After an ASK for one, the client would write the others at the target too,
      // where a failed MIGRATE may have left their copies.
      if (client.has(multi) && entry.name !== 'exec') return null
      const { present, missing } = this.presence(requests)
      if (!missing) return writes ? this.lackOfRoom(requests, false) : null
      // With quorum writes the reply waits, as a read does: the keys' deletion could be undone.
      this.server.confirmation.commit.showsAll(client)
      return present ? clusterErrors.tryAgain : this.redirect('ASK', slot, target, client)
    }
    if (
      importing &&
      ((client.has(asked) && (client.db === 0 || channels)) || (flags & flagBit.asking) !== 0)
    ) {
      const { missing, several } = this.presence(requests)
      if (missing && several) return clusterErrors.tryAgain
      return writes && (flags & flagBit.asking) === 0 ? this.lackOfRoom(requests, false) : null
    }
    return here ? null : this.redirect('MOVED', slot, owner, client)
  }

  /** A write to an open slot that got no note could be undone by the other end's copy of its key. */
  private lackOfRoom(requests: readonly Queued[], isMigrate: boolean): string | null {
    const keys = requests.flatMap(({ entry, args }) => {
      const { at, count } = routedArguments(entry, args)
      return Array.from(at.subarray(0, count), i => args.view(i))
    })
    return this.openSlots.hasRoom(keys, isMigrate) ? null : clusterErrors.noRoom
  }

  /** A proxy puts the replies of all shards together, and must neither miss a slot nor count one twice. */
  private routeWithoutKeys(client: Client, { route }: CommandEntry, args: Args): string | null {
    const { topology } = this
    if (route !== 'cursor' && !route?.startsWith('slots:')) return null
    if (!topology.isUp) return clusterErrors.down
    if (route !== 'cursor') {
      const own = topology.ranges().filter(({ owner }) => owner === topology.myself)
      const isAsExpected = String(own.map(({ first, last }) => [first, last])) === client.link!.expectedSlots
      const isAtRest = own.every(({ first, last }) => this.endOfRun(first) > last)
      return isAsExpected && isAtRest && topology.importing.size === 0 ? null : clusterErrors.moving
    }
    const slot = routedCursor(args) % SLOT_COUNT
    if (this.endOfRun(slot) > slot) return null
    const owner = topology.owner(slot)
    if (owner === null) return clusterErrors.notServed
    return owner === topology.myself ? clusterErrors.moving : this.redirect('MOVED', slot, owner, client)
  }

  /** A MIGRATE that has failed leaves copies at its target, until `holdfast cluster fix` removes them. */
  readOwnSlots(client: Client, read: () => void): void {
    if (!client.link?.isRouted) return read()
    const { keyspace } = this.server
    const { slots } = keyspace
    const foreign: number[] = []
    for (let slot = 0; slot < SLOT_COUNT; slot++) {
      if (this.topology.isOfOurShard(slot) || keyspace.keysInSlot(slot) === 0) continue
      if (!slots.hidden.has(slot)) foreign.push(slot)
    }
    for (const slot of foreign) slots.setHidden(slot, true)
    try {
      read()
    } finally {
      for (const slot of foreign) slots.setHidden(slot, false)
    }
  }

  endOfRun(slot: number): number {
    const unsettled = this.topology.settled.indexOf(0, slot)
    let end = unsettled < 0 ? SLOT_COUNT : unsettled
    for (const paused of this.server.migratingKeys.pausedSlots)
      if (paused >= slot) end = Math.min(end, paused)
    return end
  }

  /**
   * The script itself was routed by its declared keys, and cannot follow a redirection: a command that this
   * node does not serve is an error.
   */
  routeCall(client: Client, entry: CommandEntry, args: Args, script: RoutedScript): string | null {
    if (client.has(master)) return null
    if (changesDatabase(client, entry, args)) return FIXED_DATABASE
    const confinement = client.link?.isRouted ? confined(client, entry, args, script) : null
    if (confinement !== null) return confinement
    const error = this.route(client, entry, args, entry.flags)
    if (error !== null) return inScript(error, entry)
    if (client.db !== 0 && usesDatabase(entry)) return null
    if (!script.oneSlot || this.slot === NO_SLOT) return null
    if (script.slot === NO_SLOT) script.slot = declaredSlot(script.request)
    if (script.slot === NO_SLOT) script.slot = this.slot
    this.stats.bind(script.slot)
    return script.slot === this.slot
      ? null
      : 'Script attempted to access keys that do not hash to the same slot'
  }

  /** The error for a client that is blocked on a key of this slot, or null if it may go on waiting. */
  routeBlocked(client: Client, entry: CommandEntry, slot: number): string | null {
    const { topology } = this
    if (!topology.isUp) return clusterErrors.down
    const owner = topology.owner(slot)
    if (owner === topology.myself || (topology.importing.has(slot) && topology.myself.isPrimary)) return null
    const mayRead = client.has(readsReplica) && (entry.flags & flagBit.write) === 0
    if (mayRead && topology.isOfOurShard(slot)) return null
    return owner === null ? clusterErrors.notServed : this.redirect('MOVED', slot, owner, client)
  }

  /** Clients know an error by its beginning. */
  private advised(error: string): string {
    const { advice } = this.topology
    return advice === '' ? error : `${error}: ${advice}`
  }

  private whileDown(channels: boolean, writes: boolean): string | null {
    const directive = channels ? 'cluster-allow-pubsubshard-when-down' : 'cluster-allow-reads-when-down'
    if (!this.server.store.bool(directive)) return clusterErrors.down
    return writes ? clusterErrors.downForWrites : null
  }

  private redirect(kind: 'MOVED' | 'ASK', slot: number, node: ClusterNode, client: Client): string {
    if (client.link?.isRouted) return `${kind} ${slot} ${node.shardId}`
    const tls = usesTls(this.server.store, client)
    return `${kind} ${slot} ${this.topology.address(node, tls, usesIpv6(client))}`
  }

  /**
   * Whether any of the keys are here, any are not, and any differ. A key that MIGRATE is sending counts as
   * here even if it has expired since: its copy would overwrite what a client writes at the target. So does
   * a tombstone.
   */
  private presence(requests: readonly Queued[]): { present: boolean; missing: boolean; several: boolean } {
    const { keyspace, migratingKeys } = this.server
    const found = { present: false, missing: false, several: false }
    let first: string | null = null
    for (const { entry, args } of requests) {
      if (hasShardChannels(entry)) continue
      const { count, at } = routedArguments(entry, args)
      for (let i = 0; i < count; i++) {
        const name = args.text(at[i]!)
        first ??= name
        found.several ||= name !== first
        const key = args.view(at[i]!)
        const live = keyspace.databases[0]!.presence(key) === 'live'
        const isHere = live || migratingKeys.has(name) || this.openSlots.isWrittenHere(0, key)
        found[isHere ? 'present' : 'missing'] = true
      }
    }
    return found
  }
}

/** It has been routed by the database in which it began. */
function changesDatabase(client: Client, { name }: CommandEntry, args: Args): boolean {
  return name === 'select' && client.has(clientState.knowsDatabases) && args.integer(1) !== client.db
}

/** The error for a call of a script whose outcome would depend on the shard to which a proxy has sent it. */
function confined(client: Client, entry: CommandEntry, args: Args, { request }: RoutedScript): string | null {
  if (client.db !== 0 && usesDatabase(entry)) return null
  if (!fitsScript(entry, args, client.db)) {
    const remedy = entry.name === 'info' ? '. INFO SERVER is allowed' : ''
    const cause = `Script attempted to run '${entry.name}', which would cover only one of the shards`
    return cause + (usesDatabase(entry) ? `. ${USE_DATABASE}` : remedy)
  }
  const slot = client.db === 0 ? declaredSlot(request) : slotOfDatabase(client.db)
  const { at, count } = routedArguments(entry, args)
  const other = at.subarray(0, count).find(i => slotOfArgument(args, i) !== slot)
  if (other === undefined) return null
  const name = args.text(other)
  return hasShardChannels(entry) ? strayChannelError(name, client.db) : undeclaredKeyError(name)
}

/** The client of a proxy may not know of slots. */
function crossSlot(client: Client, requests: readonly Queued[]): string {
  if (!client.link?.isRouted || client.db !== 0) return clusterErrors.crossSlot
  const bySlot = new Map<number, string>()
  for (const { entry, args } of requests) {
    const { at, count } = routedArguments(entry, args)
    for (let i = 0; i < count && bySlot.size < 2; i++)
      bySlot.getOrInsert(slotOfArgument(args, at[i]!), args.text(at[i]!))
  }
  const [a, b] = bySlot.values()
  return crossSlotError([a!, b!])
}

function strayed(where: string): string {
  const remedy = `"holdfast cluster fix ${where}" gathers the keys of its slot`
  return `TRYAGAIN After an accepted loss the key may be in another shard; ${remedy}`
}

function firstSlot({ entry, args }: Queued): number {
  return slotOfArgument(args, routedArguments(entry, args).at[0]!)
}

function inScript(error: string, { name }: CommandEntry): string {
  if (error.startsWith('CROSSSLOT'))
    return `Command '${name}' in script attempted to access keys that don't hash to the same slot`
  // Without the advice.
  switch (error.split(':')[0]) {
    case clusterErrors.down:
      return 'Script attempted to execute a command while the cluster is down'
    case clusterErrors.downForWrites:
      return 'Script attempted to execute a write command while the cluster is down and readonly'
    default:
      return 'Script attempted to access a non local key in a cluster node'
  }
}
