/**
 * The messages for one client of a proxy. A *mark* tells the proxy that it has had all up to a number.
 * The proxy counts those that follow, so a message itself needs no addition, and the next connection goes on
 * from the mark and the count. Each change of the subscriptions begins with a mark.
 *
 * A mark is `scope:number:0`, and ends in 1 if its server has not kept keyspace notifications, as in 0.7.0.
 * If messages wait for a quorum, the scope is the sync set, whose later
 * leaders all have them. Otherwise it is the history of the log, which ends with its primary, or with
 * the server to which that has handed over. A mirror gets only the notifications.
 */
import { latin1Bytes } from '../../../../shared/bytes/text.ts'
import {
  type Client,
  clientState,
  type MessageFeed,
  type MessageKind,
} from '../../../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../../../shared/command/entry.ts'
import { mayBeNotified } from '../../../../shared/pubsub/notified.ts'
import { isCounted } from '../../../../shared/pubsub/pubsub.ts'
import type { Args } from '../../../../shared/resp/args.ts'
import { type Listening, NOTES } from '../../../../shared/resp/proxy-messages.ts'
import type { Server } from '../../server.ts'
import type { ProxyLinks } from '../proxy-links.ts'
import type { Follower } from './feeds.ts'
import { slotsOf } from './interest.ts'
import { Replay, type Workshop } from './replay.ts'

const { noscript } = flagBit
const ASIDE = latin1Bytes(`${NOTES.aside}\r\n`)
const CHANGES = /subscribe$|^reset$/
const JOINS = /^[ps]?subscribe$/
const NOT_KEPT = 'the primary does not have all messages since then'
const CROSSED = 'messages have been published outside the log of its shard'
const NOT_NOTIFIED = 'keyspace notifications are not kept'
/** The time of a message may be early by so much (`TurnTime`). */
const CLOCK_LAG_US = 1000

export class Feed implements MessageFeed, Follower {
  /** `plain`: the proxy takes no notes. `broken`: it has been told of a gap, and nothing more happens. */
  private phase: 'restoring' | 'started' | 'plain' | 'broken' = 'restoring'
  private replay: Replay | null = null
  /** The last mark, and whether its scope is the sync set. */
  private marked = ''
  private isMarkConfirmed = false
  /** When the last request of the restoration ran. */
  private askedUs: number
  /** Since when its client has had subscriptions in this shard. */
  private sinceUs = Number.POSITIVE_INFINITY
  /** It has subscribed to something that a keyspace notification may match. */
  private isListener = false
  private generation: number
  private readonly links: ProxyLinks
  private readonly server: Server
  private readonly client: Client
  private readonly setId: string
  private readonly historyId: string

  constructor(links: ProxyLinks, client: Client) {
    this.links = links
    this.server = links.server
    this.client = client
    this.setId = links.reign.setId()
    this.historyId = links.reign.historyId()
    this.generation = this.server.messageLog.generation
    this.askedUs = this.server.parts.clock.monotonicUs()
  }

  private get isConfirmed(): boolean {
    return this.setId !== '' && this.server.confirmation.commit.rule?.applies(this.client) === true
  }

  // Requests ------------------------------------------------------------------------------------------------

  /** PROXY LISTEN, which PROXY START follows. False if it is malformed or out of place. */
  listen(text: string): boolean {
    const wish = this.phase === 'restoring' ? readListening(text) : null
    if (wish === null) return false
    const { client, links, server } = this
    const [scope, number, notifies] = wish.mark.split(':')
    const areUnkept = server.notifications.isOn && !links.notifications.areKept
    const lacksNotifications = (notifies === '1' || areUnkept) && this.isListener
    const replay = new Replay(server.messageLog, client, wish.late, this.askedUs - CLOCK_LAG_US)
    this.generation = server.messageLog.generation
    this.replay = replay
    links.feeds.behind.add(this)
    const waited = wish.late.find(({ words }) => words[0] !== 'SSUBSCRIBE' && !client.link!.isMirror)
    const doubtedUs = server.clusterMessages?.doubtedUs[0] ?? Number.NEGATIVE_INFINITY
    if (waited !== undefined && doubtedUs >= this.askedUs - 1000 * waited.ageMs) this.break(CROSSED)
    if (wish.mark === '') {
      if (!replay.beginByTime(this.isConfirmed)) this.break(NOT_KEPT)
      return true
    }
    replay.cursor = Number(number)
    replay.heard = wish.heard
    this.sinceUs = this.askedUs - 1000 * (wish.subscribedMs ?? 0)
    this.marked = wish.mark
    this.isMarkConfirmed = scope === this.setId
    links.feeds.subscribers.add(this)
    const isInherited = scope === links.reign.inheritedId()
    // The former primary may have aborted the handover, and gone on with other messages.
    if (isInherited) replay.heardUpTo = server.messageLog.inherited
    const isKnown = isInherited || scope === this.setId || scope === this.historyId
    if (!isKnown) this.break('the primary may have lost messages')
    else if (lacksNotifications) this.break(NOT_NOTIFIED)
    else if (replay.isLost) this.break(NOT_KEPT)
    else this.checkBus()
    return true
  }

  start(): void {
    if (this.phase === 'restoring') this.phase = 'started'
    if (this.isListener) this.listenToNotifications()
  }

  /** PROXY LEFT: a stopping proxy closes its client, which has had so many messages after that mark. */
  left(mark: string, heard: number): void {
    const [scope, number] = mark.split(':')
    const isKnown = (scope === this.setId || scope === this.historyId) && Number(number) > 0
    if (this.phase === 'started' && isKnown)
      this.links.feeds.vacancies.add(this.client, Number(number), heard)
    this.stopNotes()
  }

  private fillVacancies(verb: string, args: Args): void {
    const { client, links, server } = this
    const names = Array.from({ length: args.argc - 1 }, (_, i) => args.text(i + 1))
    for (const words of links.feeds.vacancies.fill(client, verb, new Set(names), this.sinceUs)) {
      this.tell(ASIDE)
      server.pubsub.send(client, words)
    }
  }

  /** A command of a subscriber has run. */
  ran({ name }: CommandEntry, args: Args): void {
    const isCurrent = this.phase === 'started' && this.replay === null
    if (this.links.feeds.vacancies.exist && isCurrent && JOINS.test(name))
      this.fillVacancies(args.keyword(0), args)
    if (this.isListener || (name !== 'subscribe' && name !== 'psubscribe')) return
    for (let i = 1; i < args.argc; i++) this.isListener ||= mayBeNotified(args.text(i), name === 'psubscribe')
    // While it is restored, its gap must not be hidden.
    if (this.isListener && this.phase !== 'restoring') this.listenToNotifications()
  }

  private listenToNotifications(): void {
    this.links.notifications.listeners.add(this)
    this.links.notifications.review()
  }

  /** What follows may not be RESP. */
  stopNotes(): void {
    if (this.phase !== 'broken') this.phase = 'plain'
  }

  requestBegins(): void {
    if (this.phase === 'restoring') this.askedUs = this.server.parts.clock.monotonicUs()
    else this.replay?.requestBegins()
  }

  /** Whether it has had all messages of the log. */
  get isCurrent(): boolean {
    return this.replay === null && this.phase !== 'broken'
  }

  get holdsRequest(): boolean {
    return this.phase === 'broken' || this.replay?.holdsRequest === true
  }

  /** The command is about to run. True if its reply begins with a mark. */
  marksReply({ flags, name }: CommandEntry): boolean {
    if ((flags & noscript) === 0 || this.phase !== 'started' || !CHANGES.test(name)) return false
    const { client, links, server } = this
    if (name === 'reset' && !client.has(clientState.subscribed)) return false
    links.feeds.subscribers.add(this)
    if (!client.has(clientState.subscribed)) this.sinceUs = server.parts.clock.monotonicUs()
    links.numberMessages()
    server.reply.raw(this.noteOf(this.position()))
    server.confirmation.commit.showsAll(client)
    return true
  }

  requestEnds(): void {
    this.replay?.requestEnds()
  }

  // Messages ------------------------------------------------------------------------------------------------

  admits(kind: MessageKind): boolean {
    if (kind === 'stray') this.break('a message was published at another node, and would come out of order')
    if (this.phase === 'broken' || kind === 'kept' || kind === 'kept notification' || kind === 'relayed')
      return false
    // Without a number it is not kept, and comes by the bus.
    if (kind === 'copy' && this.server.messageLog.last === 0) return false
    if (!isCounted(kind)) this.tell(ASIDE)
    else if (this.replay !== null || this.phase === 'restoring') return false
    else this.checkScope()
    return true
  }

  /** A message that does not wait for a quorum must not be counted from a mark of the sync set. */
  private checkScope(): void {
    if (this.isMarkConfirmed && !this.isConfirmed) this.tell(this.noteOf(''))
  }

  catchUp(shop: Workshop): boolean {
    const { client, replay, server } = this
    if (replay === null || client.has(clientState.closed)) return true
    const { generation, last } = server.messageLog
    if (replay.cursor === 0 && last > 0) {
      // The numbers have only begun, with its own subscription perhaps.
      replay.cursor = server.messageLog.loaded
      this.generation = generation
    }
    replay.noteInput()
    if (generation !== this.generation || replay.isLost) this.break(NOT_KEPT)
    else if (shop.steps > 0 && this.phase !== 'restoring') {
      replay.advance(shop, words => {
        this.checkScope()
        server.pubsub.send(client, words)
      })
      if (replay.isDone) this.replay = null
    }
    return this.replay === null
  }

  checkBus(): void {
    const { client, server, sinceUs } = this
    const doubtedUs = server.clusterMessages?.doubtedUs
    if (doubtedUs === undefined || client.link!.isMirror) return
    if (slotsOf(client).some(slot => doubtedUs[slot]! >= sinceUs)) this.break(CROSSED)
  }

  break(why: string): void {
    if (this.phase === 'broken') return
    if (this.phase === 'plain') this.server.close(this.client, true)
    this.tell(latin1Bytes(`${NOTES.gap}${why}\r\n`))
    this.phase = 'broken'
    this.replay = null
  }

  // Marks ---------------------------------------------------------------------------------------------------

  mark(): void {
    if (this.phase !== 'started' || !this.client.has(clientState.subscribed) || this.replay?.heard) return
    // A site that has switched has no sync set, but its marks hold in the other.
    if (this.isMarkConfirmed && this.server.keyspace.state.isReplica && !this.isConfirmed) return
    const position = this.position()
    if (position !== this.marked) this.tell(this.noteOf(position))
  }

  /** A primary that has handed over follows its successor by now, and can name that one's history. */
  markAtFarewell(): void {
    if (this.isConfirmed) return
    this.mark()
    this.client.drain()
  }

  private position(): string {
    const { messageLog } = this.server
    const historyId = this.links.reign.historyId()
    if (historyId === this.historyId && this.replay === null) this.generation = messageLog.generation
    const number = this.replay?.cursor ?? messageLog.last
    // A full sync has passed over messages.
    if (number === 0 || this.generation !== messageLog.generation) return ''
    return `${this.isConfirmed ? this.setId : historyId}:${number}:0`
  }

  private noteOf(mark: string): Uint8Array {
    this.marked = mark
    this.isMarkConfirmed = mark !== '' && this.isConfirmed
    return latin1Bytes(`${NOTES.mark}${mark}\r\n`)
  }

  private tell(note: Uint8Array): void {
    if (this.phase !== 'plain') this.server.clients.queue(this.client, note)
  }
}

function readListening(text: string): Listening | null {
  try {
    const wish: Listening = JSON.parse(text)
    const words = wish.late.flatMap(each => each.words.map(word => word))
    const numbers = [
      wish.heard,
      wish.subscribedMs ?? 0,
      ...wish.late.flatMap(({ request, ageMs }) => [request, ageMs]),
    ]
    const areTexts = [wish.mark, ...words].every(each => typeof each === 'string')
    const areNumbers = numbers.every(Number.isSafeInteger) && wish.heard >= 0
    return areTexts && areNumbers && /^([^:]+:[1-9]\d*:[01])?$/.test(wish.mark) ? wish : null
  } catch {
    return null
  }
}
