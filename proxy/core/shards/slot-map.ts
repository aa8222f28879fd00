/**
 * Which shard has which slot, and who leads it, by the views of the nodes that answer. The servers check
 * every request, so a wrong map costs time and nothing else.
 */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { isLoopback } from '../../../shared/client/local.ts'
import type { NodeView, Ranges, ShardView } from '../../../shared/resp/proxy-shards.ts'
import type { Address } from '../../config/directives.ts'
import { isSame } from '../membership.ts'
import { type Common, Shard } from '../shard.ts'
import type { Sighting } from './watches.ts'

const NOBODY = 0xffff

export class ClusterShard extends Shard {
  declare readonly id: string
  slots: Ranges = []
  /** Its primary answers, and says that it is that. */
  isConfirmed = false
  /** All nodes that answer take its primary for down. */
  isDown = false
  /** That of the primary's process, when it has last answered. */
  runId = ''
  /** The ID of its primary, and that of the node that has last said so itself. */
  primaryId = ''
  confirmedBy = ''
  /** Until when its primary has answered and taken every session. Without a quorum it only answers. */
  private servedAt = this.now()

  /** Ten times a second. */
  noteService(now: number): void {
    if (!this.isConfirmed) return
    this.servedAt = this.waiting.values().reduce((first, { heldAt }) => Math.min(first, heldAt), now)
  }

  isAbsentFor(ms: number): boolean {
    return this.now() - this.servedAt >= ms
  }

  /** Whether a request would probably not have to wait. */
  get isWell(): boolean {
    return this.isConfirmed && this.slots.length > 0 && this.parked.size === 0
  }
}

export class SlotMap {
  readonly shards: Map<string, ClusterShard> = new Map()
  /** Those with slots, by their first. */
  owners: readonly ClusterShard[] = []
  /** Of all nodes. */
  addresses: readonly Address[] = []
  /** Grows with each change of a slot's owner. */
  version = 0
  private listed: ClusterShard[] = []
  /** For each slot, its owner's place in `listed`. */
  private places = new Uint16Array(SLOT_COUNT).fill(NOBODY)
  private readonly proxy: Common

  constructor(proxy: Common) {
    this.proxy = proxy
  }

  owner(slot: number): ClusterShard | undefined {
    return this.listed[this.places[slot]!]
  }

  /**
   * The views that count: a node that was removed knows no slots, and an address may have passed to another
   * cluster.
   */
  select(sightings: readonly Sighting[]): Sighting[] {
    const formed = sightings.filter(({ view }) => view.shards.some(({ slots }) => slots.length > 0))
    const sharing = (ids: readonly string[]): Sighting[] =>
      formed.filter(({ view }) => view.shards.some(({ id }) => ids.includes(id)))
    const related = sharing(this.owners.map(({ id }) => id))
    return related.length > 0 ? related : sharing(formed[0]?.view.shards.map(({ id }) => id) ?? [])
  }

  /** Returns the shards that have left the cluster. */
  update(sightings: readonly Sighting[]): ClusterShard[] {
    const claims = sightings.flatMap(sighting => sighting.view.shards.map(shard => ({ ...sighting, shard })))
    const byShard = Map.groupBy(claims, ({ shard }) => shard.id)
    const gone = [...this.shards.values()].filter(({ id }) => !byShard.has(id))
    for (const { id } of gone) this.shards.delete(id)
    const addresses = new Map<string, Address>()
    for (const claim of claims) {
      for (const address of claim.shard.nodes.flatMap(node => this.addressOf(node, claim) ?? []))
        addresses.set(`${address.host}:${address.port}`, address)
    }
    this.addresses = [...addresses.values()]
    const leaders = [...byShard.values()].flatMap(each => this.follow(each) ?? [])
    // A primary knows best which slots it has, and then where the others are.
    const isLeader = ({ view }: Claim): boolean => leaders.some(each => each.view === view)
    this.assign([...claims.filter(each => !isLeader(each)), ...claims.filter(isLeader), ...leaders])
    return gone
  }

  private addressOf(
    { host, id, port, tlsPort }: NodeView,
    { address, isLocal, view }: Sighting,
  ): Address | null {
    if (id === view.id && host === '') return address
    const usable = this.proxy.usesTls ? tlsPort : port
    if (host === '' || usable === 0) return null
    // The nodes of a host may have found each other by its name, which there stands for a loopback address.
    return { host: !isLocal && isLoopback(host) ? address.host : host, port: usable }
  }

  /** Takes all claims about one shard. Returns that of its primary, if it answers. */
  private follow(claims: readonly Claim[]): Claim | undefined {
    const { id } = claims[0]!.shard
    const shard = this.shards.getOrInsertComputed(id, () => new ClusterShard(this.proxy, id))
    const placeOf = (claim: Claim): Address | null => this.addressOf(claim.shard.nodes[0]!, claim)
    const weight = (claim: Claim): number => {
      const place = placeOf(claim)
      if (place === null) return -1
      return 2 * Number(isOwn(claim)) + Number(shard.primary !== null && isSame(place, shard.primary))
    }
    const best = claims.toSorted((a, b) => b.shard.term - a.shard.term || weight(b) - weight(a))[0]!
    // Others may remember an earlier address of it. At a later one it will answer itself.
    const place = !isOwn(best) && best.shard.nodes[0]!.id === shard.confirmedBy ? null : placeOf(best)
    shard.primaryId = best.shard.nodes[0]!.id
    shard.isConfirmed = isOwn(best)
    shard.isDown = claims.every(claim => claim.shard.isDown)
    if (place !== null && (shard.primary === null || !isSame(place, shard.primary))) {
      this.proxy.ports.log.notice(`The primary of the shard ${id.slice(0, 8)} is ${place.host}:${place.port}`)
      shard.confirmedBy = ''
      shard.moveTo(place)
    } else if (isOwn(best) && best.view.runId !== shard.runId) shard.nudge()
    if (!isOwn(best)) return undefined
    shard.runId = best.view.runId
    shard.confirmedBy = best.view.id
    return best
  }

  /** Later claims overrule earlier ones. */
  private assign(claims: readonly Claim[]): void {
    const listed = [...this.shards.values()]
    const numbers = new Map(listed.map(({ id }, i) => [id, i]))
    const places = new Uint16Array(SLOT_COUNT).fill(NOBODY)
    for (const { shard } of claims)
      for (const [first, last] of shard.slots) places.fill(numbers.get(shard.id)!, first, last + 1)
    const ranges = listed.map((): [number, number][] => [])
    for (let first = 0, last = 0; first < SLOT_COUNT; first = ++last) {
      while (places[last + 1] === places[first]) last++
      ranges[places[first]!]?.push([first, last])
    }
    const hasLostOwner = this.owners.some(({ id }) => !numbers.has(id))
    if (hasLostOwner || listed.some(({ slots }, i) => String(slots) !== String(ranges[i]))) this.version++
    for (const [i, shard] of listed.entries()) shard.slots = ranges[i]!
    this.listed = listed
    this.places = places
    this.owners = listed
      .filter(({ slots }) => slots.length > 0)
      .sort((a, b) => a.slots[0]![0] - b.slots[0]![0])
  }
}

/** What one node says of one shard. */
interface Claim extends Sighting {
  readonly shard: ShardView
}

function isOwn({ shard, view }: Claim): boolean {
  return shard.nodes[0]!.id === view.id
}
