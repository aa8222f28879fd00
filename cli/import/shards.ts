/** Finds the servers that hold the keys behind an address, with no more rights than an application has. */

import { SLOT_COUNT } from '../../shared/bytes/key-slot.ts'
import { Mistake } from '../mistake.ts'
import { expectOwnPrimary } from '../site/refusal.ts'
import { type Address, addressText } from '../tools/connect/address.ts'
import { parsePairs } from '../tools/connect/fields.ts'
import { locate, NotASentinel } from '../tools/connect/locate.ts'
import { Declined } from '../tools/connect/questioner.ts'
import { Session } from '../tools/connect/session.ts'
import type { Target } from '../tools/connect/target.ts'
import { attempt, sentence } from '../tools/failure.ts'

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

  private async entries(): Promise<readonly Address[]> {
    if (this.known.length > 0) return this.known
    const located = await attempt(locate(this.target))
    if (located instanceof NotASentinel && !this.target.sentinels) return this.target.addresses
    if (located instanceof Mistake) throw located
    if (this.mustBeActive) expectOwnPrimary(located.through?.row['site-role'], 'Loading data')
    this.mustBeActive = false
    return [located.address]
  }

  private async ask(session: Session): Promise<Shard[]> {
    const { address, where } = session
    const ranges = await session.request<Range[]>(['CLUSTER', 'SLOTS'])
    if (ranges instanceof Declined) {
      const isNode =
        parsePairs(await session.request(['HELLO'])).mode === 'cluster' ||
        (await session.textOf('INFO', 'cluster')).includes('cluster_enabled:1')
      if (isNode) throw new Mistake(sentence(`${where} refused CLUSTER SLOTS: ${ranges.text}`))
      const { addresses } = this.target
      if (addresses.length > 1 && addresses.includes(address))
        throw new Mistake(`${where} is neither a sentinel nor a node of a cluster; name one server.`)
      return [{ address, slots: null }]
    }
    const shards = new Map<string, Shard>()
    const known = new Map([[where, address]])
    for (const [first, last, ...nodes] of ranges.toSorted((a, b) => a[0] - b[0])) {
      const all = nodes.map(([host, port]) => ({ host: host || session.remoteIp || '127.0.0.1', port }))
      for (const each of all) known.set(addressText(each), each)
      const { slots } = shards.getOrInsert(addressText(all[0]!), { address: all[0]!, slots: new Set() })
      for (let slot = first; slot <= last; slot++) slots!.add(slot)
    }
    if (shards.values().reduce((sum, { slots }) => sum + slots!.size, 0) < SLOT_COUNT)
      throw new Mistake(`Some slots of the cluster of ${where} have no node.`)
    this.known = [...known.values()]
    return [...shards.values()]
  }
}

export function layoutOf(shards: readonly Shard[]): string {
  return shards.map(({ address, slots }) => `${addressText(address)} ${[...(slots ?? [])]}`).join()
}
