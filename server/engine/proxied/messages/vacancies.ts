/**
 * The subscriptions of clients that a stopping proxy has closed. Their libraries connect again, through any
 * proxy, and subscribe anew. Each such subscription first gets the messages that it has missed in between.
 */
import type { Client } from '../../../../shared/client/client.ts'
import { hostOf } from '../../../../shared/resp/proxy-resends.ts'
import type { Message } from '../../../log/message-log.ts'
import type { Server } from '../../server.ts'
import { Interest } from './interest.ts'
import { indexOf, type Workshop } from './replay.ts'

/** Libraries are back within a second or two; a later subscriber is more likely a new one. */
const KEPT_US = 5_000_000
const NAMES_MAX = 1 << 18

interface Vacancy {
  readonly atUs: number
  /** The number of the last message that its client has had, in that generation of the log. */
  readonly cursor: number
  readonly generation: number
}

export class Vacancies {
  /** By `keyOf`, the oldest first. */
  private readonly byKey = new Map<string, Vacancy[]>()
  private readonly server: Server
  private readonly shop: Workshop

  constructor(server: Server, shop: Workshop) {
    this.server = server
    this.shop = shop
  }

  get exist(): boolean {
    return this.byKey.size > 0
  }

  /** The client has had all messages up to `mark`, and `heard` deliveries after it. */
  add(client: Client, mark: number, heard: number): void {
    const { messageLog, parts } = this.server
    if (mark < messageLog.keptAfter || this.byKey.size > NAMES_MAX) return
    const interest = Interest.of(client)
    let [cursor, left] = [mark, heard]
    for (const [number, message] of this.messages(client, interest, mark)) {
      if (left <= 0) break
      left -= interest.deliveries(message).length
      cursor = number
    }
    const vacancy = { atUs: parts.clock.monotonicUs(), cursor, generation: messageLog.generation }
    for (const [verb, names] of Object.entries(subscriptionsOf(client)))
      for (const name of names ?? []) this.byKey.getOrInsert(keyOf(client, verb, name), []).push(vacancy)
  }

  /**
   * The client has asked for these subscriptions. Returns the deliveries that they have missed.
   * @param sinceUs since when it has had any; one that has stayed all the time is nobody's successor
   */
  *fill(client: Client, verb: string, names: Iterable<string>, sinceUs: number): Generator<Uint8Array[]> {
    const interests = new Map<number, Interest>()
    for (const name of names) {
      const vacancies = this.byKey.get(keyOf(client, verb, name)) ?? []
      if (!subscriptionsOf(client)[verb]?.has(name) || !(vacancies[0] && vacancies[0].atUs <= sinceUs))
        continue
      const { cursor, generation } = vacancies.shift()!
      if (generation === this.server.messageLog.generation)
        interests.getOrInsertComputed(cursor, () => new Interest()).add(verb, [name])
    }
    for (const [cursor, interest] of interests)
      for (const [, message] of this.messages(client, interest, cursor)) yield* interest.deliveries(message)
  }

  private *messages({ link }: Client, interest: Interest, after: number): Generator<[number, Message]> {
    const log = this.server.messageLog
    for (const page of log.pages) {
      if (page.last <= after) continue
      const index = indexOf(this.shop, log, page)
      for (const number of index.find([interest], this.shop)) {
        const message = index.message(number)
        if (number > after && (message.isNotification || !link!.isMirror)) yield [number, message]
      }
    }
  }

  prune(): void {
    const oldestUs = this.server.parts.clock.monotonicUs() - KEPT_US
    for (const [key, vacancies] of this.byKey) {
      while (vacancies.length > 0 && vacancies[0]!.atUs < oldestUs) vacancies.shift()
      if (vacancies.length === 0) this.byKey.delete(key)
    }
  }
}

function subscriptionsOf(client: Client): Record<string, ReadonlySet<string> | null> {
  return { SUBSCRIBE: client.channels, PSUBSCRIBE: client.patterns, SSUBSCRIBE: client.shardChannels }
}

function keyOf({ addr, user }: Client, verb: string, name: string): string {
  return `${hostOf(addr)} ${user} ${verb} ${name}`
}
