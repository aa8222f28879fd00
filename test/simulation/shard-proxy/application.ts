/*
 * An application before shards. It does in one slot what that of the mode `proxy` does, and between those
 * requests it uses the other slots. A third connection scans.
 */
import { createHash } from 'node:crypto'
import { Application, bulk, type Complaint, REFUSAL, type Step } from '../proxy/application.ts'
import type { World } from '../world/world.ts'
import { stringsOf } from './start.ts'

/** For each tag. */
const STAYING_KEYS = 12
/** So many requests use one script, which other shards then lack. */
const SCRIPT_USES = 6
/** A server's clock goes on a little while it works, and by less than a packet takes. */
const TICKS_US = 40

export interface Habits {
  /** Those of the slots that move. */
  readonly tags: readonly string[]
  /** Those other than 0 that it may choose. */
  readonly databases: readonly number[]
  /** Whether MSET and transactions may span slots. */
  readonly spans: boolean
  /** Whether the servers' clocks have to show its writes in its order. */
  readonly checksOrder: boolean
}

export function applicationWith(habits: Habits): typeof Application {
  return class extends RoutedApplication {
    constructor(world: World, proxy: string, name: string, complain: (complaint: Complaint) => void) {
      super(world, proxy, `{${world.random.pick(habits.tags)}}${name}`, complain)
      this.habits = this.db === 0 ? habits : { ...habits, spans: true }
      this.scan(proxy)
    }

    protected override database(): number {
      return (this.db = habits.databases.length === 0 ? 0 : this.world.random.pick([0, ...habits.databases]))
    }
  }
}

class RoutedApplication extends Application {
  /** The base class chooses it before the fields of this one are set. */
  declare protected db: number
  protected habits!: Habits
  private readonly counts = new Map<string, number>()
  private serial = 0
  private script = { source: '', uses: SCRIPT_USES, hasRun: false }
  /** When its last script ran, by that server's clock. */
  private ranAtUs = 0
  private isScanning = true

  override get isDone(): boolean {
    return super.isDone && !(this.life.alive && this.isScanning)
  }

  private keyAt(tag: string, suffix: string): string {
    return `{${tag}}${this.name.split('}')[1]}:${suffix}`
  }

  private add(key: string): string {
    return `:${this.counts.set(key, (this.counts.get(key) ?? 0) + 1).get(key)}`
  }

  protected override plan(): Step[] {
    const { random } = this.world
    const { spans, tags } = this.habits
    const [one, other, third] = [0, 1, 2].map(() => this.keyAt(random.pick(tags), 'count'))
    const shown = (key: string): string => (this.counts.has(key) ? bulk(`${this.counts.get(key)}`) : '$-1')
    const queued = (key: string): Step => [`INCR ${key}`, () => '+QUEUED']
    const second = spans ? other : one
    return random.pick<() => Step[]>([
      () => super.plan(),
      () => super.plan(),
      () => [one, other].map(key => [`INCR ${key}`, () => this.add(key)]),
      () => [one, other, third].map(key => [`GET ${key}`, () => shown(key)]),
      () => [[`MGET ${one} ${other} ${third}`, () => ['*3', ...[one, other, third].map(shown)].join('\r\n')]],
      () => [this.timedWrite(one), this.timedWrite(other)],
      () => this.setAndDelete(),
      // A failover or a move may abort it, and then it must not have run.
      () => [
        [`WATCH ${one}`, () => '+OK'],
        [`GET ${other}`, () => shown(other)],
        ['MULTI', () => '+OK'],
        queued(one),
        ['EXEC', reply => (reply === '*-1' ? reply : `*1\r\n${this.add(one)}`)],
      ],
      () => [
        ['MULTI', () => '+OK'],
        queued(one),
        queued(second),
        ['EXEC', reply => this.counted(reply, [one, second])],
      ],
    ])()
  }

  /** One slot's part of a transaction may be refused alone. */
  private counted(reply: string, keys: readonly string[]): string {
    const elements = reply.split('\r\n').slice(1)
    const mayBeRefused = (i: number): boolean => this.habits.spans && REFUSAL.test(elements[i] ?? '')
    return ['*2', ...keys.map((key, i) => (mayBeRefused(i) ? elements[i] : this.add(key)))].join('\r\n')
  }

  private timedWrite(key: string): Step {
    if (this.script.uses++ === SCRIPT_USES) {
      const source = `return{redis.call('INCR',KEYS[1]),redis.call('TIME')}--${this.name}${this.serial++}`
      this.script = { source, uses: 1, hasRun: false }
    }
    const { script } = this
    const sha = createHash('sha1').update(script.source).digest('hex')
    const expected = (reply: string): string => {
      const [seconds, micros] = stringsOf(reply)
      const atUs = Number(seconds) * 1e6 + Number(micros)
      if (this.habits.checksOrder && atUs < this.ranAtUs - TICKS_US) return `a time after ${this.ranAtUs}`
      this.ranAtUs = atUs
      script.hasRun = true
      return ['*2', this.add(key), '*2', bulk(`${seconds}`), bulk(`${micros}`)].join('\r\n')
    }
    return [`${script.hasRun ? `EVALSHA ${sha}` : `EVAL ${script.source}`} 1 ${key}`, expected]
  }

  private setAndDelete(): Step[] {
    const keys = this.habits.tags.map(tag => this.keyAt(tag, `brief${this.serial++}`))
    let count = 0
    const set = (): string => {
      count++
      return '+OK'
    }
    return [...keys.map((key): Step => [`SET ${key} 1`, set]), [`DEL ${keys.join(' ')}`, () => `:${count}`]]
  }

  /** Writes keys that stay, and lists them again and again. SCAN may repeat a key, and KEYS may not. */
  protected scan(proxy: string): void {
    const { random, time } = this.world
    const unwritten = this.habits.tags.flatMap(tag =>
      Array.from({ length: STAYING_KEYS }, (_, i) => this.keyAt(tag, `stays${i}`)),
    )
    const all = unwritten.toSorted().join()
    const pattern = this.keyAt('*', 'stays*')
    const found = new Set<string>()
    let [line, sentAt] = ['', 0]
    const scanFrom = (cursor: string): string => `SCAN ${cursor} MATCH ${pattern} COUNT 10`
    const begin = (): string => {
      if (unwritten.length > 0) return `MSET ${unwritten.slice(0, STAYING_KEYS).join(' 1 ')} 1`
      found.clear()
      return random.chance(0.7) ? scanFrom('0') : `KEYS ${pattern}`
    }
    const after = (reply: string): string => {
      const strings = stringsOf(reply)
      if (REFUSAL.test(reply)) return line
      if (line.startsWith('SELECT') && reply === '+OK') return begin()
      if (reply === '+OK') unwritten.splice(0, STAYING_KEYS)
      else if (line.startsWith('SCAN') && reply.startsWith('*')) {
        for (const key of strings.slice(1)) found.add(key)
        if (strings[0] !== '0') return scanFrom(strings[0]!)
        if ([...found].sort().join() !== all) this.complain(`a scan finds ${[...found].sort()}`)
      } else if (strings.sort().join() !== all) this.complain(`${line} gets ${JSON.stringify(reply)}`)
      this.isScanning = !this.isStopping
      return begin()
    }
    const ask = (send: (lines: string[]) => void, next: string): void => {
      ;[line, sentAt] = [next, time.now]
      this.life.after(random.pick([1, 5, 40]), () => this.isScanning && send([line]))
    }
    this.connect(
      proxy,
      send => ask(send, this.db === 0 ? begin() : `SELECT ${this.db}`),
      (reply, send) => ask(send, after(reply)),
      () => sentAt,
    )
  }
}
