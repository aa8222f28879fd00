/*
 * The writes of a cluster run, each of which appends its ID to a string, and the verdict on them. A write that
 * was acknowledged must be at the owner of its slot in the end, unless it has been given an excuse
 * (`reigns.ts`, `moves.ts`).
 */
import { stringAt } from '../checkers/data.ts'
import { count, type Excuse, type Tally } from '../checkers/excuses.ts'
import { demand } from '../checkers/violation.ts'
import type { Machine } from '../world/machine.ts'
import { slotOf } from './shards.ts'

export interface Write {
  readonly key: string
  readonly slot: number
  readonly id: string
  outcome: 'unknown' | 'acknowledged' | 'refused'
  /** Why it may be lost. */
  readonly excuses: Set<Excuse>
  /** Those that it has lost because a promoted replica had it. */
  readonly revoked: Set<Excuse>
  /** Who has acknowledged it, and when. */
  receipt: string
}

function idsAt({ node }: Machine, key: string): string[] {
  return stringAt(node, key).split(',').slice(0, -1)
}

export class Ledger {
  readonly writes: Write[] = []
  readonly keys = new Set<string>()

  /** A request is about to be sent. */
  add(key: string): Write {
    const id = `w${this.writes.length}`
    const write: Write = {
      key,
      slot: slotOf(key),
      id,
      outcome: 'unknown',
      excuses: new Set(),
      revoked: new Set(),
      receipt: '',
    }
    this.writes.push(write)
    this.keys.add(key)
    return write
  }

  /** The writes in the data of a server's current or last process. */
  heldBy(server: Machine): Set<Write> {
    const ids = [...this.keys].flatMap(key => idsAt(server, key))
    const held = ids.map(id => this.writes[Number(id.slice(1))]!)
    const odd = ids.find((id, at) => held[at]?.id !== id)
    demand(odd === undefined, 'wrong value', () => `${server.host} has ${odd}, which nobody has written`)
    return new Set(held)
  }

  /** At the end. `mustSurvive`: nothing excuses the loss of this write. */
  check(ownerOf: (key: string) => Machine, mustSurvive: (write: Write) => boolean, tally: Tally): void {
    for (const [key, writes] of Map.groupBy(this.writes, write => write.key)) {
      const found = idsAt(ownerOf(key), key)
      const ids = new Set(found)
      demand(ids.size === found.length, 'doubled', () => `${key} has a write twice: ${found}`)
      for (const write of writes) {
        const { id, slot, outcome, receipt } = write
        demand(outcome !== 'refused' || !ids.has(id), 'refused', () => `${key} has ${id}`)
        if (outcome !== 'acknowledged' || ids.has(id)) continue
        const [excuse] = write.excuses
        const lack = (): string => `${key} in ${slot} lacks ${id}, acknowledged by ${receipt}`
        demand(excuse !== undefined, 'lost', lack)
        demand(!mustSurvive(write), 'old data', lack)
        count(tally, excuse!)
      }
    }
  }
}
