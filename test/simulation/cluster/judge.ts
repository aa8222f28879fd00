/* Watches a cluster without quorum writes from outside, and judges its history when it has healed. */
import { latin1 } from '../../../shared/bytes/text.ts'
import { contents } from '../../unit/keyspace/snapshot-scene.ts'
import { stringAt } from '../checkers/data.ts'
import { count, type Tally } from '../checkers/excuses.ts'
import { demand } from '../checkers/violation.ts'
import { shelvedKeys } from '../documents/scan.ts'
import type { Machine } from '../world/machine.ts'
import { Ledger, type Write } from './ledger.ts'
import { Moves } from './moves.ts'
import { type Reign, Reigns } from './reigns.ts'
import { type Shards, slotOf } from './shards.ts'

/**
 * A write, with the primary that has acknowledged it, and which of its turns as the slot's owner that was.
 */
interface Receipt {
  readonly write: Write
  readonly reign: Reign
  readonly turn: number
}

export class Judge {
  readonly ledger = new Ledger()
  readonly reigns: Reigns
  readonly moves: Moves
  private readonly shards: Shards
  /** In the order of time, so only of one client for each slot. None of a slot that is open for MIGRATE. */
  private readonly receipts: Receipt[] = []

  constructor(shards: Shards) {
    this.shards = shards
    this.reigns = new Reigns(this.ledger, shards.keys.map(slotOf))
    this.moves = new Moves(shards, this.ledger, this.reigns)
    shards.onRequest = (server, words) => this.moves.requested(server, words)
  }

  watch(server: Machine): void {
    server.onReady = () => this.reigns.started(server)
    server.onEnd = () => this.reigns.ended(server)
  }

  /**
   * A write is about to be sent to a server. Returns it, and what to call if that acknowledges it.
   * `isInOrder`: it comes from the slot's usual client.
   */
  sending(key: string, server: Machine, isInOrder = true): [Write, acknowledged: () => void] {
    const { ledger, moves, reigns } = this
    const write = ledger.add(key)
    const before = reigns.of(server)
    const turn = before?.remains === null ? before.turns.get(write.slot) : undefined
    const acknowledged = (): void => {
      const reign = reigns.of(server)!
      write.outcome = 'acknowledged'
      write.receipt = `${server.host} at ${(this.shards.world.time.now / 1000).toFixed(4)}`
      if (turn !== undefined && before !== reign) reigns.acknowledged(before!, write)
      reigns.acknowledged(reign, write)
      moves.acknowledged(write)
      const isCertain = before === reign && turn === reign.turns.get(write.slot)
      if (isInOrder && isCertain && !moves.isOpen(write.slot))
        this.receipts.push({ write, reign, turn: turn! })
    }
    return [write, acknowledged]
  }

  /** As a subscriber to its keyspace notifications would. */
  hearEvictions({ node }: Machine): void {
    const { events } = node.server.keyspace.state
    const evicted = events.evicted.bind(events)
    events.evicted = (db, key) => {
      const mayEvict = node.server.store.text('maxmemory-policy').startsWith('allkeys-')
      for (const write of this.ledger.writes)
        if (mayEvict && write.key === latin1(key)) write.excuses.add('evicted')
      evicted(db, key)
    }
  }

  /** `isDurable`: the files have each write before its reply, and no fault has touched them. */
  verdict(isDurable: boolean, tally: Tally): void {
    const { ledger, moves, reigns, shards } = this
    moves.look(false)
    for (const tag of shards.keys) reigns.serves(reigns.of(shards.owner(tag)!)!, slotOf(tag))
    this.checkOwners()
    ledger.check(
      key => shards.owner(key)!,
      ({ key, slot }) => isDurable && key.endsWith('old') && !moves.moved.has(slot),
      tally,
    )
    for (const server of shards.servers) this.checkKeys(server, tally)
  }

  /** Between two writes that a primary acknowledges in one turn as a slot's owner, no other does. */
  private checkOwners(): void {
    for (const [slot, receipts] of Map.groupBy(this.receipts, ({ write }) => write.slot)) {
      const binding = receipts.filter(({ write }) => write.excuses.size === 0)
      for (const [at, { write, reign, turn }] of binding.entries()) {
        const other = binding[at - 1]
        if (other === undefined || other.reign === reign) continue
        demand(
          !binding.slice(0, at).some(each => each.reign === reign && each.turn === turn),
          'one owner',
          () => `slot ${slot} is served by ${other.write.receipt}, and again by ${write.receipt}`,
        )
      }
    }
  }

  private checkKeys(server: Machine, tally: Tally): void {
    const { ledger, moves, shards } = this
    const { host, node } = server
    const primary = shards.primaryOf(server)
    const records = node.server.metadata.entries('migration').length
    demand(records === 0, 'foreign data', () => `${host} has ${records} records of migrations`)
    if (primary !== server) {
      const isSame = contents(node.server.keyspace) === contents(primary.node.server.keyspace)
      return demand(isSame, 'digest', () => `${host} differs from its primary`)
    }
    const held = [...ledger.keys].filter(key => stringAt(node, key) !== '')
    const foreign = held.filter(key => shards.owner(key) !== server)
    const strays = foreign.filter(key => moves.tornKeys.has(key)).length
    const others =
      node.server.keyspace.keys() - shelvedKeys(node).length - held.length + foreign.length - strays
    demand(others === 0, 'foreign data', () => `${host} has ${others} keys that are not its own: ${foreign}`)
    count(tally, 'stray copy', strays)
  }
}
