/**
 * Which shard owns each slot, and which node is its primary, according to the views of the nodes that answer.
 * The servers check every request, so a wrong map only costs time.
 */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { isLoopback } from '../../../shared/client/local.ts'
import type { NodeView, Ranges, ShardView } from '../../../shared/resp/proxy-shards.ts'
import type { Address } from '../../config/directives.ts'
import { isSame } from '../membership.ts'
import { type Common, Shard } from '../shard.ts'
import type { NodeReport } from './node-poller.ts'

const NOBODY = 0xffff

export class ClusterShard extends Shard {
  declare readonly id: string
  slots: Ranges = []
  /** Whether its primary answers us, and reports itself as the primary. */
  isConfirmed = false
  /** Whether all nodes that answer consider its primary down. */
  isDown = false
  /** The run ID of the primary's process when it last answered. */
  runId = ''
  /** The node ID of its primary. */
  primaryId = ''
  /** The ID of the node that has last reported itself as the primary at the present address, or ''. */
  confirmedBy = ''
  /**
   * The last time at which its primary answered and no session was waiting for it. An answer alone is not
   * enough: a primary without a quorum still reports its view, but accepts no session.
   */
  private servedAt = this.now()

  /** Ten times a second. */
  noteService(now: number): void {
    if (!this.isConfirmed) return
    this.servedAt = this.waiting.values().reduce((first, { heldAt }) => Math.min(first, heldAt), now)
  }

  isUnavailableFor(ms: number): boolean {
    return this.now() - this.servedAt >= ms
  }

  /** Whether a request would probably not have to wait. */
  get isHealthy(): boolean {
    return this.isConfirmed && this.slots.length > 0 && this.parked.size === 0
  }
}

export class SlotMap {
  readonly shards: Map<string, ClusterShard> = new Map()
  /** The shards that have slots, in the order of their first slots. */
  owners: readonly ClusterShard[] = []
  /** The addresses of all nodes, including replicas. */
  addresses: readonly Address[] = []
  /** Grows with each change of a slot's owner. */
  version = 0
  private listed: ClusterShard[] = []
  /** For each slot, the index of its owner in `listed`. */
  private places = new Uint16Array(SLOT_COUNT).fill(NOBODY)
  private readonly proxy: Common

  constructor(proxy: Common) {
    this.proxy = proxy
  }

  owner(slot: number): ClusterShard | undefined {
    return this.listed[this.places[slot]!]
  }

  /**
   * Selects the reports that are about our cluster. A node that was removed knows no slots, and an address
   * may now belong to a node of another cluster, which has no shard in common with ours.
   */
  select(reports: readonly NodeReport[]): NodeReport[] {
    const formed = reports.filter(({ view }) => view.shards.some(({ slots }) => slots.length > 0))
    const sharing = (ids: readonly string[]): NodeReport[] =>
      formed.filter(({ view }) => view.shards.some(({ id }) => ids.includes(id)))
    const related = sharing(this.owners.map(({ id }) => id))
    return related.length > 0 ? related : sharing(formed[0]?.view.shards.map(({ id }) => id) ?? [])
  }

  /** Rebuilds the map from the reports. Returns the shards that have left the cluster. */
  update(reports: readonly NodeReport[]): ClusterShard[] {
    const claims = reports.flatMap(report => report.view.shards.map(shard => ({ ...report, shard })))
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
    // Later claims win. A primary's claim about its own slots is the most reliable, then its claims about
    // other shards, and then those of the other nodes.
    const isLeader = ({ view }: Claim): boolean => leaders.some(each => each.view === view)
    this.assign([...claims.filter(each => !isLeader(each)), ...claims.filter(isLeader), ...leaders])
    return gone
  }

  private addressOf(
    { host, id, port, tlsPort }: NodeView,
    { address, isLocal, view }: NodeReport,
  ): Address | null {
    if (id === view.id && host === '') return address
    const usable = this.proxy.usesTls ? tlsPort : port
    if (host === '' || usable === 0) return null
    // Nodes on one machine may know each other by a loopback address, if the machine's name resolves to one
    // there. From another machine we reach them at the host of the node that reports.
    return { host: !isLocal && isLoopback(host) ? address.host : host, port: usable }
  }

  /**
   * Determines a shard's primary from all claims about it. The highest term wins; then the primary's own
   * claim, and then the address that we already use. Returns the primary's own claim if that has won.
   */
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
    // Other nodes may still report an old address for a primary that has answered us at its present one, so
    // we stay there. If it has really moved, it will report from the new address itself.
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

  /** Assigns the slots. Later claims overrule earlier ones. */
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
interface Claim extends NodeReport {
  readonly shard: ShardView
}

/** Whether the node that reports is itself the shard's primary. */
function isOwn({ shard, view }: Claim): boolean {
  return shard.nodes[0]!.id === view.id
}
