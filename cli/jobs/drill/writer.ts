/** The application of a drill on one way: it appends to a key on each shard, reads them, and deletes them. */
import { keySlot } from '../../../shared/bytes/key-slot.ts'
import { attempt, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { nowMs, randomHex, sleep } from '../../core/io/ports.ts'
import { until } from '../../core/operation/patience.ts'
import { Fatal } from '../../core/operation/refusal.ts'
import type { Client } from './clients.ts'
import { Ledger, OPENING } from './ledger.ts'
import type { Way } from './ways.ts'

export const PREFIX = 'holdfast:drill:'
/** The keys of a drill that was killed expire by themselves. */
const EXPIRY_S = 300
const INTERVAL_MS = 10
/** No waiting ends these. */
const LASTING = /^(NOPERM|NOAUTH|WRONGPASS|MOVED|ERR unknown command)/
const KEY_TRIES = 1_000_000

interface Lane {
  readonly key: string
  readonly ledger: Ledger
  isOpen: boolean
  /** Null until it has been read. */
  value: string | null
}

export class Writer {
  readonly name: string
  readonly lanes: readonly Lane[]
  private readonly client: Client
  private readonly expiryS: number
  private trouble = 'no connection has been made'
  private isStopped = false
  private running: Promise<unknown> = Promise.resolve()

  /** @param outageS the longest that the drill sits out; a key that expired in it would look like a loss */
  constructor(way: Way, prefix: string, outageS = 0) {
    this.expiryS = EXPIRY_S + Math.ceil(outageS)
    this.name = way.name
    this.lanes = way.shards.map(slots => {
      return { key: keyIn(new Set(slots), prefix), ledger: new Ledger(), isOpen: false, value: null }
    })
    this.client = way.open()
    this.client.on('error', (error: Error & { lastNodeError?: Error }) => {
      this.trouble = (error.lastNodeError ?? error).message
    })
  }

  start(): void {
    const keepWriting = async (lane: Lane): Promise<void> => {
      while (!this.isStopped) {
        await this.write(lane)
        await sleep(INTERVAL_MS)
      }
    }
    this.running = Promise.all(this.lanes.map(keepWriting))
  }

  /** Waits until each key has taken so many further writes. */
  async advance(writes: number, waitMs: number, signal?: AbortSignal): Promise<void> {
    const goals = this.lanes.map(({ ledger }) => ledger.acknowledged + writes)
    const lacking = (): number =>
      this.lanes.reduce((sum, { ledger }, at) => sum + Math.max(0, goals[at]! - ledger.acknowledged), 0)
    for (let left = lacking(); left > 0; left = lacking())
      await this.until(async () => (lacking() < left ? null : this.trouble), waitMs, signal)
  }

  /** One command, which is repeated until it gets a reply that is no error. */
  async ask<T>(send: (client: Client) => Promise<T>, waitMs: number): Promise<T> {
    const look = async (): Promise<[T] | string> => (await this.once(send)) ?? this.trouble
    return (await this.until(look, waitMs))[0]
  }

  /** Ends the writing, and reads the keys. A last write shows that the reply is not a former primary's. */
  async read(waitMs: number): Promise<void> {
    this.isStopped = true
    await this.running
    const readLane = async (lane: Lane): Promise<null | string> => {
      const reply = (await this.write(lane)) ? await this.once(client => client.get(lane.key)) : null
      if (reply === null) return this.trouble
      lane.value = reply[0] ?? ''
      return null
    }
    const lanes = this.lanes.filter(({ ledger }) => ledger.acknowledged > 0)
    await all(lanes.map(lane => this.until(() => readLane(lane), waitMs)))
  }

  /** Deletes the keys, and disconnects. */
  async close(waitMs: number): Promise<void> {
    const deleting = this.lanes
      .filter(({ isOpen }) => isOpen)
      .map(({ key }) => this.ask(c => c.del(key), waitMs))
    const failure = await attempt(all(deleting))
    this.client.disconnect()
    if (failure instanceof Mistake)
      throw new Mistake(`${failure.message} The keys that are left expire within ${this.expiryS} s.`)
  }

  private until<T>(look: () => Promise<T | string>, waitMs: number, signal?: AbortSignal): Promise<T> {
    const gaveUp = (why: string): string =>
      `Writing ${this.name} fails: ${why}` +
      (/^NOPERM.*key/.test(why) ? ' With --prefix, name keys that this user may write.' : '')
    const patiently = async (): Promise<T | string> => {
      const result = await look()
      if (typeof result === 'string' && LASTING.test(result)) throw new Fatal(gaveUp(sentence(result)))
      return result
    }
    return until(patiently, { waitMs, signal, gaveUp, pollMs: INTERVAL_MS })
  }

  /** Null after a failure. */
  private async once<T>(send: (client: Client) => Promise<T>): Promise<[T] | null> {
    if (this.client.status !== 'ready') return null
    try {
      return [await send(this.client)]
    } catch (error) {
      this.trouble = (error as Error).message
      return null
    }
  }

  /** Returns whether a write was acknowledged. */
  private async write(lane: Lane): Promise<boolean> {
    const { key, ledger } = lane
    const { expiryS } = this
    // One that got no reply may still be on its way.
    lane.isOpen ||= (await this.once(client => client.set(key, OPENING, 'EX', expiryS, 'NX'))) !== null
    if (!lane.isOpen) return false
    const append = async (client: Client): Promise<void> => {
      // APPEND makes a key anew, without an expiry, if it was lost or evicted.
      const sent = [client.append(key, ledger.entry), client.expire(key, expiryS).catch(() => 0)] as const
      const error = await sent[0].then(
        () => null,
        (why: Error) => why,
      )
      ledger.note(
        error === null ? 'acknowledged' : error.name === 'ReplyError' ? 'refused' : 'unanswered',
        nowMs(),
      )
      await sent[1]
      if (error !== null) throw error
    }
    return (await this.once(append)) !== null
  }
}

/** Like `Promise.all`, but nothing is still at work when it fails. */
export async function all(work: readonly Promise<unknown>[]): Promise<void> {
  for (const each of await Promise.allSettled(work)) if (each.status === 'rejected') throw each.reason
}

/** A hash tag in the prefix allows only one slot, so the search is bounded. */
function keyIn(slots: ReadonlySet<number>, prefix: string): string {
  const stem = `${prefix}${randomHex(8)}:`
  for (let n = 0; n < KEY_TRIES && !(n > 0 && /\{.+\}/.test(prefix)); n++) {
    const key = Buffer.from(stem + n)
    if (slots.has(keySlot(key, 0, key.length))) return stem + n
  }
  return stem
}
