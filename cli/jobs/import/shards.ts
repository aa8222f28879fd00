/**
 * Finds the servers that hold the keys behind an address, with no more rights than an application has.
 * Sentinels are asked as by any tool. The survey of a cluster would need INFO and CLUSTER NODES, and would
 * take the login to each announced address, which behind a tunnel is another server's.
 */

import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { addressIn, parsePairs } from '../../../shared/health/fields.ts'
import { addressOf } from '../../../shared/io/net/look-up.ts'
import type { Info } from '../../core/connect/info.ts'
import { Declined } from '../../core/connect/questioner.ts'
import { Session } from '../../core/connect/session.ts'
import type { Target } from '../../core/connect/target.ts'
import { Connections } from '../../core/deployment/connections.ts'
import { choosePrimary, locate } from '../../core/deployment/locate.ts'
import { askSeeds, NotASentinel } from '../../core/deployment/seeds.ts'
import { BeforeShards, beforeShards, reachPrimary } from '../../core/deployment/shard-proxies.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { type Address, addressText } from '../../core/io/address.ts'
import { expectOwnPrimary } from '../../core/sites/refusal.ts'

export interface Shard {
  readonly address: Address
  /** Null outside a cluster. */
  readonly slots: Set<number> | null
}

type Range = [first: number, last: number, ...nodes: [host: string | null, port: number][]]

export class ShardFinder {
  readonly target: Target
  /** The nodes of a cluster at the last look: the one that the user has named may fail. */
  private known: Address[] = []
  private mustBeActive: boolean
  /** To the sentinels that lead to the server; null without those. */
  private sentinels: Connections | null = null

  /** @param mustBeActive at the first look; a switch of the sites is then followed like a failover */
  constructor(target: Target, mustBeActive = false) {
    this.mustBeActive = mustBeActive
    const { logins } = target
    const server = target.sentinels ? logins.server : (logins.server ?? logins.url)
    this.target = { ...target, logins: { ...logins, server } }
  }

  async find(): Promise<Shard[]> {
    let failure: Mistake | undefined
    for (const address of await this.entries()) {
      const shards = await attempt(Session.with(address, 'server', this.target, each => this.ask(each)))
      if (!(shards instanceof Mistake)) return shards
      failure ??= shards
    }
    throw failure
  }

  /**
   * Whether the keys are no longer where `find` has found them. It asks on connections that are open, because
   * a token may have expired for new ones.
   * @param session to one of the shards
   */
  async haveMoved(shards: readonly Shard[], session: Session): Promise<boolean> {
    if (shards[0]!.slots !== null) return layoutOf(await this.askNode(session)) !== layoutOf(shards)
    if (this.sentinels === null) return false
    const { row } = choosePrimary(await askSeeds(this.sentinels), this.target)
    return addressText(addressIn(row)) !== session.where
  }

  close(): void {
    this.sentinels?.close()
  }

  private async entries(): Promise<readonly Address[]> {
    if (this.known.length > 0) return this.known
    const located = await attempt(locate(this.target))
    if (located instanceof NotASentinel && !this.target.sentinels) return this.target.addresses
    if (located instanceof BeforeShards) return this.target.addresses
    if (located instanceof Mistake) throw located
    if (this.mustBeActive) expectOwnPrimary(located.through?.row['site-role'], 'Loading data')
    this.mustBeActive = false
    this.close()
    this.sentinels = located.through && new Connections(this.target)
    return [located.address]
  }

  private async ask(session: Session): Promise<Shard[]> {
    const { address, where } = session
    const info = await session.infoIfAllowed('cluster')
    const proxy = beforeShards(where, info)
    if (proxy !== undefined) return reachPrimary(proxy, this.target, node => this.askNode(node))
    if (await isNode(session, info)) return this.askNode(session)
    const { addresses } = this.target
    if (addresses.length > 1 && addresses.includes(address))
      throw new Mistake(`${where} is neither a sentinel nor a node of a cluster; name one server.`)
    return [{ address, slots: null }]
  }

  private async askNode(session: Session): Promise<Shard[]> {
    const { address, where } = session
    const ranges = await session.ask<Range[]>('CLUSTER', 'SLOTS')
    const shards = new Map<string, Shard>()
    const known = new Map([...this.known.slice(0, 1), address].map(each => [addressText(each), each]))
    for (const [first, last, ...nodes] of ranges.toSorted((a, b) => a[0] - b[0])) {
      const all = nodes.map(([host, port]) => ({ host: host || session.remoteIp || '127.0.0.1', port }))
      for (const each of all) known.set(addressText(each), each)
      const { slots } = shards.getOrInsert(addressText(all[0]!), { address: all[0]!, slots: new Set() })
      for (let slot = first; slot <= last; slot++) slots!.add(slot)
    }
    if (shards.values().reduce((sum, { slots }) => sum + slots!.size, 0) < SLOT_COUNT)
      throw new Mistake(`Some slots of the cluster of ${where} have no node.`)
    const found = [...shards.values()]
    // The addresses that it announces may lead to other servers from here.
    const isHidden = found.length === 1 && (await isTunnel(session, found[0]!.address))
    this.known = isHidden ? [address] : [...known.values()]
    return isHidden ? [{ ...found[0]!, address }] : found
  }
}

async function isNode(session: Session, { isCluster }: Info): Promise<boolean> {
  if (isCluster !== null) return isCluster
  if (!((await session.request(['CLUSTER', 'SLOTS'])) instanceof Declined)) return true
  const { mode } = parsePairs(await session.request(['HELLO']))
  return mode ? mode === 'cluster' : (await session.textOf('EXISTS', 'a', 'b')).startsWith('CROSSSLOT')
}

/** Whether the session has reached the only primary, but not at the address which that announces. */
async function isTunnel(session: Session, announced: Address): Promise<boolean> {
  const { address, where, remoteIp } = session
  if (addressText(announced) === where) return false
  // Such a name may stand for any of the nodes.
  const isSamePort = 'port' in address && 'port' in announced && address.port === announced.port
  if (isSamePort && (await addressOf(announced.host).catch(() => null)) === remoteIp) return false
  const error = await session.errorOf('EXISTS', 'a')
  if (error === null || error.startsWith('MOVED')) return error === null
  return parsePairs(await session.request(['HELLO'])).role === 'master'
}

function layoutOf(shards: readonly Shard[]): string {
  return shards.map(({ address, slots }) => `${addressText(address)} ${[...(slots ?? [])]}`).join()
}
