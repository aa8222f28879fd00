/**
 * Passes the log of the old primary on to the shards, each command to that of its keys. They get the same
 * results, because nobody else writes there, and none of their keys expires or is evicted by itself.
 * Transactions are taken apart: nobody reads the shards before the switch.
 */
import { readRequest } from '../../../server/engine/metadata/format.ts'
import { controlKind } from '../../../server/log/control-records.ts'
import { unwrapOptional } from '../../../server/log/optional-commands.ts'
import { textsOf } from '../../../server/search/words.ts'
import { slotOfKey } from '../../../shared/bytes/key-slot.ts'
import { withView } from '../../../shared/bytes/view.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import { FoundKeys } from '../../../shared/command/found-keys.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { readGrowth } from '../../../shared/resp/proxy-growth.ts'
import { BAD, REQUEST, RequestParser } from '../../../shared/resp/request-parser.ts'
import type { Session } from '../../core/connect/session.ts'
import { errorIn, Pipeline } from '../../core/connect/values.ts'
import { attempt, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { keyText } from '../../core/files/rdb-file.ts'
import { deadline } from '../../core/io/ports.ts'
import { Fatal, Refusal } from '../../core/operation/refusal.ts'
import { size } from '../../core/output/output.ts'
import { commandsOf } from '../check/configuration.ts'
import type { Destination } from '../restore/destination.ts'
import type { Mirror } from './mirror.ts'

const WAITING_BYTES_MAX = 1 << 30
/** So much of the log goes to the shards at once. */
const BATCH_BYTES = 1 << 20
const BEAT_MS = 1000
const UNMOVED = 'Nothing has moved; "holdfast check --shards" has the remedies.'

interface Outlet {
  readonly shard: Destination
  requests: Pipeline
  db: number
}

export class Relay implements Disposable {
  waitingBytes = 0
  private readonly waiting: Buffer[] = []
  private failure: Mistake | null = null
  private wake = (): void => {}
  private stopBeat = (): void => {}
  private db = 0
  private holds = 0
  private readonly commands = commandsOf('server')
  private readonly parser = new RequestParser()
  private readonly found = new FoundKeys()
  private readonly link: Session
  private readonly outlets: readonly Outlet[]
  private readonly mirror: Mirror
  private readonly onReplconf: () => void

  /** It reads at once, so that the log does not pile up in the primary while the snapshot is loaded. */
  constructor(link: Session, shards: readonly Destination[], mirror: Mirror, onReplconf: () => void) {
    this.link = link
    this.outlets = shards.map(shard => ({ shard, requests: new Pipeline(), db: -1 }))
    this.mirror = mirror
    this.onReplconf = onReplconf
    this.parser.maxBulk = 2 ** 31
    this.beat()
    void attempt(this.read()).then(failure => {
      this.failure = failure
      this.wake()
    })
  }

  [Symbol.dispose](): void {
    this.stopBeat()
    this.link.close()
  }

  /** It confirms no offset, so that no WAIT takes the tool for a replica. */
  private beat(): void {
    this.link.send(['REPLCONF', 'ACK', '0'])
    this.stopBeat = deadline(BEAT_MS, () => this.beat())
  }

  private async read(): Promise<never> {
    while (this.waitingBytes < WAITING_BYTES_MAX) {
      const bytes = await this.link.some()
      this.waiting.push(bytes)
      this.waitingBytes += bytes.length
      this.wake()
    }
    this.link.close()
    throw new Fatal(`The shards are ${size(WAITING_BYTES_MAX)} behind. Try again with less load.`)
  }

  /** Returns when the shards have confirmed what had arrived at the call. */
  async passWaiting(): Promise<void> {
    if (this.failure !== null) throw this.failure
    for (const outlet of this.outlets) outlet.db = -1
    let bytes = 0
    for (const piece of this.waiting.splice(0)) {
      this.take(piece)
      this.waitingBytes -= piece.length
      bytes += piece.length
      if (bytes < BATCH_BYTES) continue
      bytes = 0
      await this.send()
    }
    await this.send()
  }

  /** After PROXY GROWTH HOLD, which has left its trace in the log. */
  async passUntilHold(number: number): Promise<void> {
    for (await this.passWaiting(); this.holds < number; await this.passWaiting())
      if (this.waiting.length === 0 && this.failure === null)
        await new Promise<void>(resolve => (this.wake = resolve))
  }

  private take(piece: Buffer): void {
    const { parser } = this
    parser.feed(withView(piece), piece.length)
    for (let found = parser.next(); found === REQUEST || found === BAD; found = parser.next()) {
      if (found === BAD) throw new Mistake(`The log of ${this.link.where} is malformed: ${parser.error}.`)
      if (controlKind(parser.args) === 'metadata') this.noteMetadata(parser.args)
      else this.route(unwrapOptional(parser.args))
    }
    parser.retain()
  }

  private noteMetadata(args: Args): void {
    const change = readRequest(args)
    if (change === null) throw new Mistake(`The log of ${this.link.where} has malformed metadata.`)
    if (change.does === 'SET' && change.kind === 'growth') this.holds = readGrowth(change.value)?.holds ?? 0
    this.mirror.note(change)
  }

  private route(args: Args): void {
    const entry = this.commands.find(args)?.resolve(args)
    if (!entry) throw new Fatal(`The log has the command ${args.text(0, 64)}, which is renamed or unknown.`)
    const { flags, name } = entry
    if (name === 'select') this.db = args.integer(1)
    else if (name.startsWith('replconf')) this.onReplconf()
    else if (name.startsWith('function|')) return
    else if (name === 'flushall' || name === 'flushdb') this.flush(args, name === 'flushall')
    else if (entry.keys.any && (flags & flagBit.pubsub) === 0) this.routeByKeys(entry, args)
    else if ((flags & flagBit.write) !== 0) throw refused(args, 'concerns more than one shard')
  }

  private flush(args: Args, isOfAll: boolean): void {
    const isSpread = isOfAll || this.db === 0
    for (const outlet of isSpread ? this.outlets : [this.outletOf(args, 0)])
      this.add(outlet, textsOf(args, 0))
    if (isSpread) this.mirror.flushed()
  }

  private routeByKeys(entry: CommandEntry, args: Args): void {
    const { db, found } = this
    const words = textsOf(args, 0)
    if (entry.name === 'move' || (entry.name === 'copy' && words.slice(3).some(word => /^db$/i.test(word))))
      throw refused(args, 'involves two databases')
    entry.keys.find(args, found)
    const places = [...found.at.subarray(0, found.count)]
    const bySlot = Map.groupBy(places, at => slotOfKey(db, args.buf, args.off[at]!, args.len[at]!))
    if (bySlot.size <= 1) return this.add(this.outletOf(args, places[0] ?? 0), words)
    if (!/^(del|unlink|mset|msetnx)$/.test(entry.name)) throw refused(args, 'has keys of several slots')
    const width = places[1]! - places[0]!
    for (const some of bySlot.values())
      this.add(this.outletOf(args, some[0]!), [words[0]!, ...some.flatMap(at => words.slice(at, at + width))])
  }

  private outletOf({ buf, len, off }: Args, at: number): Outlet {
    const key = { bytes: buf, off: off[at]!, len: len[at]! }
    return this.outlets.find(({ shard }) => shard.takes(this.db, key))!
  }

  private add(outlet: Outlet, words: readonly string[]): void {
    if (outlet.db !== this.db) outlet.requests.add(['SELECT', String(this.db)])
    outlet.db = this.db
    outlet.requests.add(words)
  }

  private async send(): Promise<void> {
    const exchanges = this.outlets.map(async outlet => {
      const { requests, shard } = outlet
      if (requests.count === 0) return
      outlet.requests = new Pipeline()
      const error = (await shard.session.exchange(requests)).map(errorIn).find(Boolean)
      if (error) throw new Mistake(sentence(`${shard.session.where} refused a change: ${error}`))
    })
    await Promise.all(exchanges)
  }
}

function refused(args: Args, fault: string): Refusal {
  const key = args.argc > 1 ? ` ${keyText(args.view(1))}` : ''
  return new Refusal(`an application has run ${args.keyword(0)}${key}, which ${fault}. ${UNMOVED}`)
}
