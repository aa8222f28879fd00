/*
 * A replication ID names one history, and an offset one point in it. So every replica is a prefix of its
 * primary's history, and servers at the same point have the same data, whenever they are there.
 */
import { dataDigest } from '../../../server/keyspace/digest.ts'
import type { Machine } from '../world/machine.ts'
import { journalOf, tail } from './journal.ts'
import { demand } from './violation.ts'

interface Sighting {
  readonly host: string
  readonly offset: number
  readonly journal: string
  readonly digest: string
}

export class HistoryChecker {
  /** By replication ID: the sighting with the highest offset. */
  private readonly furthest = new Map<string, Sighting>()

  /** `thorough` also compares all other keys, which takes longer. */
  look(server: Machine, thorough: boolean): void {
    // Between turns, the log of a replica may be ahead of its data (server/replication/late-apply.ts).
    const place = server.isReady && server.node.turns.owed === null ? server.node.replication.place() : null
    if (place === null) return
    const known = this.furthest.get(place.id)
    const { host, node } = server
    const compares = thorough && (known === undefined || known.offset <= place.offset)
    const digest = compares ? dataDigest(node.server.keyspace) : ''
    const seen = { host, offset: place.offset, journal: journalOf(server), digest }
    if (known !== undefined)
      compare(place.id, ...(known.offset <= seen.offset ? [known, seen] : [seen, known]))
    if (known === undefined || seen.offset > known.offset || compares) this.furthest.set(place.id, seen)
  }
}

function compare(id: string, earlier: Sighting, later: Sighting): void {
  const show = ({ host, offset, journal }: Sighting): string => `${host} at ${offset} has ${tail(journal)}`
  const both = (): string => `in history ${id}, ${show(earlier)}, but ${show(later)}`
  demand(later.journal.startsWith(earlier.journal), 'prefix', both)
  if (earlier.offset !== later.offset) return
  demand(earlier.journal === later.journal, 'prefix', both)
  const comparable = earlier.digest !== '' && later.digest !== ''
  demand(!comparable || earlier.digest === later.digest, 'digest', () => `other keys differ: ${both()}`)
}
