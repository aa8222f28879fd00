/**
 * A subscriber's way through the kept messages to the end of the log. Its requests take their places on that
 * way: each runs after the messages that were there when it arrived, so that UNSUBSCRIBE and PING overtake
 * none. But a subscription that has waited in the proxy runs before the first message that it would have got.
 */
import type { Client } from '../../../../shared/client/client.ts'
import type { LateSubscription } from '../../../../shared/resp/proxy-messages.ts'
import type { Message, MessageLog, Page } from '../../../log/message-log.ts'
import { Interest } from './interest.ts'
import { PageIndex } from './page-index.ts'

/** No more is replayed while so many bytes wait for the subscriber. */
const WINDOW = 256 * 1024
const INDEXES_MAX = 96
const ARRIVALS_MAX = 4096

/** What all replays of a server share. */
export interface Workshop {
  /** What is left for this turn; a step is about a look at one message. */
  steps: number
  readonly indexes: Map<Page, PageIndex>
}

export function indexOf({ indexes }: Workshop, log: MessageLog, page: Page): PageIndex {
  const index = indexes.getOrInsertComputed(page, () => new PageIndex(log, page))
  if (indexes.size > INDEXES_MAX) indexes.delete(indexes.keys().next().value!)
  return index
}

interface Late extends LateSubscription {
  readonly interest: Interest
  readonly sinceUs: number
}

export class Replay {
  /** The number of the last message that is dealt with, and how many later deliveries the client has had. */
  cursor = 0
  heard = 0
  /** No message after this number can be among those deliveries. */
  heardUpTo: number = Number.POSITIVE_INFINITY
  private readonly late: Late[]
  /** The number of the current request, and of the last that has to run before the next message. */
  private request = 0
  private urgent = 0
  /** The last message before the current request; infinite unless that waits. */
  private due = Number.POSITIVE_INFINITY
  /** The client's input at the ends of turns, and the last message then. */
  private readonly arrivals: { bytesIn: number; last: number }[] = []
  private readonly log: MessageLog
  private readonly client: Client

  /** @param askedUs the time from which the ages count */
  constructor(log: MessageLog, client: Client, late: readonly LateSubscription[], askedUs: number) {
    this.log = log
    this.client = client
    this.late = late.map(each => ({
      ...each,
      interest: new Interest().add(each.words[0]!, each.words.slice(1)),
      sinceUs: askedUs - 1000 * each.ageMs,
    }))
  }

  /** For a client without a mark. False if a subscription has waited for longer than is known. */
  beginByTime(isConfirmed: boolean): boolean {
    const { droppedUs, keptAfter, last, loaded, loadedUs, pages } = this.log
    const { sinceUs = Number.POSITIVE_INFINITY, mayHaveRun = false } = this.late[0] ?? {}
    this.cursor = Math.max(loaded, pages.find(page => page.lastUs >= sinceUs)?.after ?? last)
    if (keptAfter > loaded && droppedUs >= sinceUs) return false
    return !mayHaveRun || (isConfirmed && last > 0 && loadedUs < sinceUs)
  }

  /** Whether the log lacks what the client needs, or what it has had. */
  get isLost(): boolean {
    const { cursor, log } = this
    return !(cursor >= log.keptAfter && cursor + Math.sign(this.heard) <= this.end)
  }

  /** How far the cursor may go for now. */
  private get end(): number {
    return this.heard > 0 ? Math.min(this.heardUpTo, this.log.last) : this.log.last
  }

  get isDone(): boolean {
    return this.cursor === this.log.last && this.heard === 0 && this.late.length === 0
  }

  noteInput(): void {
    const { arrivals } = this
    const { bytesIn } = this.client
    if (arrivals.at(-1)?.bytesIn !== bytesIn && arrivals.length < ARRIVALS_MAX)
      arrivals.push({ bytesIn, last: this.log.last })
  }

  requestBegins(): void {
    const { arrivals, client } = this
    const end = client.bytesIn - client.parser.unparsed()
    while (arrivals.length > 0 && arrivals[0]!.bytesIn < end) arrivals.shift()
    this.due = arrivals[0]?.last ?? this.log.last
    this.request++
  }

  get holdsRequest(): boolean {
    if (this.due === Number.POSITIVE_INFINITY) return false
    return this.heard > 0 || (this.cursor < this.due && this.request > this.urgent)
  }

  requestEnds(): void {
    this.due = Number.POSITIVE_INFINITY
    while (this.late.length > 0 && this.late[0]!.request <= this.request) this.late.shift()
  }

  advance(shop: Workshop, deliver: (words: Uint8Array[]) => void): void {
    const { client, late, log } = this
    const until = Math.min(this.due, this.end)
    const awaitsRequest = late.length > 0 && late[0]!.request <= this.urgent
    if (this.cursor >= until || awaitsRequest || client.outputBytes() > WINDOW) return
    const interest = Interest.of(client)
    const interests = [interest, ...late.map(each => each.interest)]
    for (const page of log.pages) {
      if (page.last <= this.cursor) continue
      const index = indexOf(shop, log, page)
      for (const number of index.find(interests, shop)) {
        if (number <= this.cursor || number > until) continue
        const message = index.message(number)
        if (client.link!.isMirror && !message.isNotification) continue
        this.cursor = number - 1
        if (client.outputBytes() > WINDOW || this.isAwaited(message, number)) return
        shop.steps -= 1 + interests.length + interest.patterns.length + (message.text.length >> 8)
        for (const words of interest.deliveries(message)) {
          if (this.heard > 0) this.heard--
          else deliver(words)
        }
      }
      this.cursor = Math.min(page.last, until)
      if (this.cursor === until || shop.steps <= 0) return
    }
  }

  /** Whether a late subscription has to run first. */
  private isAwaited(message: Message, number: number): boolean {
    if (this.heard > 0) return false
    const first = this.late.find(
      ({ interest, mayHaveRun, sinceUs }) =>
        message.atUs >= sinceUs &&
        (mayHaveRun || number > this.log.loaded) &&
        interest.deliveries(message).length > 0,
    )
    this.urgent = first?.request ?? 0
    return first !== undefined
  }
}
