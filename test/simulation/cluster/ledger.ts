/*
 * The writes of a cluster run, and which of them asynchronous replication may lose. Each write appends its ID
 * to a string. It is *held* by the primary that it was sent to, and then by whoever takes over its slot with
 * it. Only an accident of its holder excuses its loss:
 *
 * - the holder's replica is promoted without it, or the holder restarts without it;
 * - it is sent to a primary that has been replaced, or to one that was promoted without the end of its
 *   predecessor's log, in which the slot was given away before the target had heard of the promotion.
 *
 * Until a handover has ended, its source counts as a holder when it restarts without its offer. Otherwise a
 * migration excuses nothing.
 */
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import { demand } from '../checkers/violation.ts'
import type { Machine } from '../world/machine.ts'
import { idOf, slotOf } from './shards.ts'

export interface Write {
  readonly key: string
  readonly slot: number
  readonly id: string
  outcome: 'unknown' | 'acknowledged' | 'refused'
  /** The ID of a node. */
  holder: string
  isExcused: boolean
}

/** The IDs in a key as a server has it, wherever its slot belongs. */
function idsIn({ node }: Machine, key: string): string[] {
  const { slots, records } = node.server.keyspace
  const ref = slots.peek(latin1Bytes(key))
  if (ref === 0) return []
  records.load(ref)
  return latin1(records.valueBytes, records.valueAt, records.valueLength).split(',').slice(0, -1)
}

export class Ledger {
  readonly writes: Write[] = []
  /**
   * The slots that were open for MIGRATE during an accident: their keys may be on both sides, as in Redis.
   */
  readonly torn = new Set<number>()
  /** `node slot` for each such promotion, until the node has lost the slot. */
  readonly uninformed = new Set<string>()
  /** The IDs of the primaries whose replica has been promoted. */
  readonly replaced = new Set<string>()
  /** False if the run has no accidents. */
  readonly excuses: boolean

  constructor(excuses: boolean) {
    this.excuses = excuses
  }

  /** A request is about to be sent to that server. */
  add(key: string, server: Machine): Write {
    const holder = idOf(server)
    const id = `w${this.writes.length}`
    const isExcused =
      this.excuses && (this.replaced.has(holder) || this.uninformed.has(`${holder} ${slotOf(key)}`))
    const write: Write = { key, slot: slotOf(key), id, outcome: 'unknown', holder, isExcused }
    this.writes.push(write)
    return write
  }

  promoted(server: Machine, predecessor: string): void {
    this.replaced.add(predecessor)
    this.replaced.delete(idOf(server))
    this.passOn(server, ({ holder }) => holder === predecessor, true)
  }

  restarted(server: Machine): void {
    this.passOn(server, ({ holder }) => holder === idOf(server), true)
  }

  /** A primary has got a slot in another way than by its promotion. */
  claimed(server: Machine, slot: number, isAccident: boolean): void {
    this.passOn(server, write => write.slot === slot, isAccident)
  }

  /** A source has restarted without its offer of a slot. It may win the slot back, with what it has. */
  forgot(source: Machine, slot: number): void {
    for (const write of this.writes.filter(each => each.slot === slot))
      write.isExcused ||= !idsIn(source, write.key).includes(write.id)
  }

  /** A node is gone for good, or has crashed before its promotion was saved; no other has taken its place. */
  abandoned(id: string): void {
    for (const write of this.writes) write.isExcused ||= this.excuses && write.holder === id
  }

  tear(slots: Iterable<number>): void {
    if (this.excuses) for (const slot of slots) this.torn.add(slot)
  }

  private passOn(heir: Machine, applies: (write: Write) => boolean, isAccident: boolean): void {
    for (const [key, writes] of Map.groupBy(this.writes.filter(applies), write => write.key)) {
      const ids = new Set(idsIn(heir, key))
      for (const write of writes) {
        if (ids.has(write.id)) write.holder = idOf(heir)
        else write.isExcused ||= isAccident && this.excuses
      }
    }
  }

  /** At the end. `mustSurvive`: no accident excuses the loss of this write. */
  check(ownerOf: (key: string) => Machine, mustSurvive: (write: Write) => boolean): void {
    for (const [key, writes] of Map.groupBy(this.writes, write => write.key)) {
      const found = idsIn(ownerOf(key), key)
      const ids = new Set(found)
      demand(ids.size === found.length, 'doubled', () => `${key} has a write twice: ${found}`)
      for (const write of writes) {
        const { id, slot, outcome, holder, isExcused } = write
        demand(outcome !== 'refused' || !ids.has(id), 'refused', () => `${key} has ${id}`)
        if (outcome !== 'acknowledged' || ids.has(id)) continue
        demand(
          isExcused || this.torn.has(slot),
          'lost',
          () => `${key} in ${slot} lacks ${id}, held by ${holder}`,
        )
        demand(!mustSurvive(write), 'old data', () => `${key} in ${slot} lacks ${id}`)
      }
    }
  }
}
