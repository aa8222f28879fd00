/**
 * Clients that wait for keys (BLPOP, BLMOVE, BZPOPMIN, XREAD, XREADGROUP). When any command changes a key of
 * the wanted type under one of a client's names, the client's command runs again, as that client. The
 * keyspace reports such changes (`KeyEvents`), and only for types that some client waits for. If the command
 * still finds nothing, its client keeps its place and its deadline.
 *
 * Clients are served between commands: after the one that made the key, after EXEC as a whole, and again
 * while serving makes further keys (BLMOVE chains). Keys are served in the order in which they became ready,
 * and a key's clients in the order in which they came. A command may also ask to run again at a given time
 * (XREADGROUP CLAIM: entries belong to another consumer until they have been pending for long enough). As in
 * Redis, a value that overwrites another (SORT ... STORE onto a string) is not a new key.
 */
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import { type Client, clientState, NAME_COST } from '../../../shared/client/client.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { KeyWaiters, TypedEvent } from '../../keyspace/key-events.ts'
import type { TypeNumber } from '../../values/type-numbers.ts'
import type { Server } from '../server.ts'
import { Deadlines, type HasDeadline } from './deadlines.ts'
import { type Runner, Wait } from './wait.ts'
import type { Waiting } from './waiting.ts'

const { blocked, closed, closeAfterReply } = clientState

/**
 * What wakes a client: `comes`, a key under one of its names, while there was none (BLPOP); `grows`, also an
 * existing key that grows (XREAD); the third, also a key that is deleted, is replaced by another type, or
 * loses what the client depends on (XREADGROUP): the command then replies with the error when it runs again.
 */
type Wake = 'comes' | 'grows' | 'growsOrGoes'

/**
 * The client's reply after a timeout: a null, or a null array. With `rest` its command runs a last time, and
 * replies with what there is; if it cannot run then, the reply is an empty array.
 */
type TimeoutReply = 'null' | 'nullArray' | 'rest'

/** What a client waits for. */
export interface KeyWish {
  /** Type of the keys. */
  readonly type: TypeNumber
  readonly wake: Wake
  readonly reply: TimeoutReply
}

const EVENTS: Record<Wake, readonly TypedEvent[]> = {
  comes: ['created'],
  grows: ['created', 'grew'],
  growsOrGoes: ['created', 'grew', 'lost'],
}

/** A time at which a waiting client's command runs again even if its keys did not change. */
class Look implements HasDeadline {
  readonly wait: KeyWait
  readonly deadline: number
  readonly rank: number
  place: number

  constructor(wait: KeyWait, deadline: number) {
    this.wait = wait
    this.deadline = deadline
    this.rank = wait.rank
    this.place = -1
  }
}

class KeyWait extends Wait {
  readonly entry: CommandEntry
  readonly args: Args
  readonly wish: KeyWish
  /** The keys, as `db:key` texts, without duplicates. */
  readonly names: string[]
  look: Look | null
  private readonly owner: KeyWaits

  constructor(owner: KeyWaits, client: Client, deadline: number, args: Args, wish: KeyWish) {
    super(client, deadline)
    this.owner = owner
    this.entry = client.lastCommand!
    this.args = args
    this.wish = wish
    this.names = []
    this.look = null
  }

  /** Whether the client is also woken when its key is deleted or changes its type. */
  get mindsLoss(): boolean {
    return this.wish.wake === 'growsOrGoes'
  }

  timeoutReply(): string {
    if (this.wish.reply === 'rest') return '*0\r\n'
    return this.client.resp3 ? '_\r\n' : this.wish.reply === 'null' ? '$-1\r\n' : '*-1\r\n'
  }

  forget(): void {
    this.owner.forget(this)
  }
}

const DEFERRAL_MARGIN_MS = 500

export class KeyWaits implements KeyWaiters {
  /** Keys have become ready: `serve` has something to do. */
  ready: boolean
  private readonly server: Server
  private readonly runner: Runner
  private readonly waiting: Waiting
  /** The clients that wait for each key, in the order in which they came. */
  private readonly byKey: Map<string, Set<KeyWait>>
  /** Keys that changed since they were last served, in that order. */
  private readyKeys: Set<string>
  /** The wait whose command is running again. */
  private served: KeyWait | null
  /** Number of waits that are also woken by the loss of their keys. */
  private minding: number
  private readonly looks: Deadlines<Look>

  constructor(server: Server, runner: Runner, waiting: Waiting) {
    this.ready = false
    this.server = server
    this.runner = runner
    this.waiting = waiting
    this.byKey = new Map()
    this.readyKeys = new Set()
    this.served = null
    this.minding = 0
    this.looks = new Deadlines()
    server.keyspace.state.events.waiters = this
  }

  /** Number of keys that clients wait for. */
  get keys(): number {
    return this.byKey.size
  }

  /** Number of keys whose loss would wake a client. */
  get mindedKeys(): number {
    if (this.minding === 0) return 0
    return [...this.byKey.values()].filter(waits => [...waits].some(wait => wait.mindsLoss)).length
  }

  /** The deadline of the running command if it has waited, and else null. */
  get servedDeadline(): number | null {
    return this.served?.deadline ?? null
  }

  /** See `ServerContext.waitForKeys`. */
  begin(
    client: Client,
    args: Args,
    firstKey: number,
    keyCount: number,
    timeoutMs: number,
    wish: KeyWish,
    lookAt: number,
  ): void {
    // The command found nothing again: the client keeps its place and its deadline.
    if (this.served !== null) {
      client.set(blocked)
      this.lookAgain(this.served, lookAt)
      return
    }
    const wait = new KeyWait(this, client, this.waiting.deadline(timeoutMs), args.clone(), wish)
    for (let i = 0; i < keyCount; i++) this.queue(wait, `${client.db}:${args.text(firstKey + i)}`)
    this.listen(wait, 1)
    this.waiting.consumers.delete(client)
    this.waiting.begin(wait)
    this.lookAgain(wait, lookAt)
  }

  /** Lets the command that is about to run again do so a moment later. False if its timeout is too near. */
  defer(): boolean {
    const wait = this.served
    const { now } = this.server.keyspace.state
    if (wait === null || wait.deadline < now + DEFERRAL_MARGIN_MS) return false
    wait.client.set(blocked)
    this.lookAgain(wait, now + 2)
    return true
  }

  /**
   * Schedules another run of a waiting client's command at `lookAt`, wall-clock ms; Infinity: only when a key
   * changes.
   */
  private lookAgain(wait: KeyWait, lookAt: number): void {
    if (wait.look !== null) this.looks.remove(wait.look)
    wait.look = null
    if (lookAt === Number.POSITIVE_INFINITY) return
    wait.look = new Look(wait, lookAt)
    this.looks.add(wait.look)
  }

  /** Runs the commands again whose scheduled time has come, and asks for a turn at the next such time. */
  lookLate(): void {
    if (this.server.busy !== null) return
    const { now } = this.server.keyspace.state
    let next = this.looks.first()
    for (; next !== null && next.deadline <= now; next = this.looks.first()) {
      this.looks.remove(next)
      this.serveWait(next.wait)
    }
    if (next !== null) this.waiting.wakeIn(next.deadline - now)
  }

  private queue(wait: KeyWait, name: string): void {
    const waits = this.byKey.get(name)
    if (waits === undefined) this.byKey.set(name, new Set([wait]))
    else if (waits.has(wait)) return
    else waits.add(wait)
    wait.names.push(name)
  }

  private listen({ args, client, names, wish, mindsLoss }: KeyWait, change: 1 | -1): void {
    // The keys are kept twice: in the request, and as names.
    client.keep(change * (2 * args.extent() + names.length * NAME_COST))
    const { events } = this.server.keyspace.state
    for (const event of EVENTS[wish.wake]) events.countWaiter(event, wish.type, change)
    if (mindsLoss) this.minding += change
  }

  /** See `KeyWaiters`. */
  signalReady(db: number, buf: Uint8Array, off: number, len: number): void {
    this.look(`${db}:${latin1(buf, off, len)}`)
  }

  /** Marks a key as changed if clients wait for it. */
  private look(name: string): void {
    if (!this.byKey.has(name)) return
    this.readyKeys.add(name)
    this.ready = true
  }

  /** See `KeyWaiters`. */
  replaced(db: number): void {
    const prefix = `${db}:`
    for (const name of this.byKey.keys()) if (name.startsWith(prefix)) this.look(name)
  }

  /** Serves the clients that wait for changed keys. Called between commands only. */
  serve(): void {
    // Other clients must not see the effects of an unfinished script.
    if (this.server.busy !== null) return
    while (this.readyKeys.size > 0) {
      const names = this.readyKeys
      this.readyKeys = new Set()
      for (const name of names) this.serveKey(name)
    }
    this.ready = false
  }

  private serveKey(name: string): void {
    const waits = this.byKey.get(name)
    if (waits === undefined) return
    const colon = name.indexOf(':')
    const db = this.server.keyspace.databases[Number(name.slice(0, colon))]!
    const key = latin1Bytes(name.slice(colon + 1))
    for (const wait of waits) {
      // An expired key stays until a command asks for it, as in Redis.
      const ref = db.expires.count > 0 && db.presence(key) === 'expired' ? 0 : db.peekKey(key, 0, key.length)
      if (ref === 0 && this.minding === 0) return
      if (wait.mindsLoss || (ref !== 0 && db.records.type(ref) === wait.wish.type)) this.serveWait(wait)
    }
  }

  private serveWait(wait: KeyWait): void {
    const { client } = wait
    if (client.has(closed | closeAfterReply)) {
      this.waiting.forget(wait)
      return
    }
    client.clear(blocked)
    this.served = wait
    this.runner.rerun(client, wait.entry, wait.args)
    this.served = null
    if (!client.has(blocked)) this.waiting.served(wait)
  }

  /** Ends each wait for which `errorOf`, given one of its keys, returns an error. */
  refuse(errorOf: (client: Client, entry: CommandEntry, key: string) => string | null): void {
    for (const [name, waits] of this.byKey) {
      for (const wait of waits) {
        const error = errorOf(wait.client, wait.entry, name.slice(name.indexOf(':') + 1))
        if (error === null || wait.client.link?.turnsAway({ error }, false)) continue
        // The replies that the client got earlier in this turn are sent first.
        this.server.reply.spill()
        this.waiting.fail(wait, error)
      }
    }
  }

  /** Removes a wait that has ended. */
  forget(wait: KeyWait): void {
    this.listen(wait, -1)
    this.lookAgain(wait, Number.POSITIVE_INFINITY)
    for (const name of wait.names) {
      const waits = this.byKey.get(name)!
      waits.delete(wait)
      if (waits.size === 0) this.byKey.delete(name)
    }
  }
}
