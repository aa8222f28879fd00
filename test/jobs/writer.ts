/*
 * An application that appends numbers to lists, and never repeats a request. Through a proxy it accepts no
 * error, and a closed connection only if that proxy was stopped or the manual allows a loss.
 */
import { CLOSED, type Connection } from './connection.ts'
import type { Member, Scene } from './scene.ts'
import type { Host } from './testbed.ts'

/** Writes are frequent only while something happens, because they are much of a run's cost. */
const BRISK_MS = 15
const IDLE_MS = 1000
/** Their slots are about 2,000 apart, so every shard has some. */
const TAGS = ['bq', 'fi', 'rk', 'wk', 'ci', 'gq', 'ss', 'vs']

export class Writer {
  /** Where it runs, if that is beside a proxy. */
  readonly host: Host | null
  readonly key: string
  /** The numbers go to these in turn. */
  readonly lists: readonly string[]
  /** When each number was confirmed. */
  readonly confirmed = new Map<number, number>()
  complaint: string | null = null
  isWaiting = false
  isRetired = false
  protected readonly scene: Scene
  protected peer: Member
  private connection: Connection | null = null
  /** Those of its peer when the connection was opened. */
  private stops = 0
  private next = 0
  private turn = 0

  constructor(scene: Scene, peer: Member) {
    this.scene = scene
    this.peer = peer
    this.host = peer.unit.kind === 'proxy' ? peer.host : null
    this.key = `list:${scene.writers.length}`
    const spreads = this.host !== null && scene.variant.shards > 0
    this.lists = spreads ? TAGS.map(tag => `${this.key}{${tag}}`) : [this.key]
  }

  listOf(number: number): string {
    return this.lists[number % this.lists.length]
  }

  /** Writes at once, unless a write is under way. */
  wake(): void {
    const { scene } = this
    if (this.stops !== this.peer.unit.stops) this.hangUp()
    if (this.isWaiting || this.isRetired) return
    if (scene.writersRest || !this.peer.unit.isRunning) return this.pause()
    if (this.connection === null) {
      this.stops = this.peer.unit.stops
      this.connection = scene.connect(this.peer)
      this.send(['AUTH', scene.password], () => {})
    } else {
      const number = this.next++
      this.send(['RPUSH', this.listOf(number), String(number)], () =>
        this.confirmed.set(number, scene.bed.nowMs()),
      )
    }
  }

  hangUp(): void {
    const { connection } = this
    this.connection = null
    connection?.close()
  }

  retire(): void {
    this.isRetired = true
    this.hangUp()
  }

  /** What was confirmed since then may be missing. */
  doubtSince(ms: number): void {
    for (const [number, at] of this.confirmed) if (at >= ms) this.confirmed.delete(number)
  }

  protected copesWith(_: Error): boolean {
    return this.scene.mayLoseWrites
  }

  private send(words: readonly string[], confirmed: () => void): void {
    const { connection } = this
    this.isWaiting = true
    connection.send(words, reply => {
      this.isWaiting = false
      if (reply instanceof Error) {
        const isOwn =
          reply === CLOSED && (this.connection !== connection || this.stops !== this.peer.unit.stops)
        const text = `${words[0]} at ${this.peer.address}: ${reply.message}`
        if (!isOwn && !this.copesWith(reply)) this.complaint ??= text
        this.scene.bed.note(`the writer of ${this.key}: ${text}`)
        this.hangUp()
      } else confirmed()
      this.pause()
    })
  }

  private pause(): void {
    const { bed, briskUntil } = this.scene
    const turn = ++this.turn
    const ms = bed.nowMs() < briskUntil && this.connection !== null ? BRISK_MS : IDLE_MS
    bed.after(ms, () => turn === this.turn && this.wake())
  }
}

/** A cluster client follows redirects, and some of its requests fail in a failover. */
export class ClusterWriter extends Writer {
  override wake(): void {
    if (!this.peer.unit.isRunning) this.turnTo('')
    super.wake()
  }

  protected override copesWith(error: Error): boolean {
    this.turnTo(error.message)
    return (
      error === CLOSED || /^(MOVED|CLUSTERDOWN|MASTERDOWN|NOREPLICAS|TRYAGAIN|LOADING) /.test(error.message)
    )
  }

  private turnTo(redirect: string): void {
    const nodes = this.scene.reachable('server')
    const named = nodes.find(({ host, address }) =>
      [address, address.replace(host.name, host.address)].includes(redirect.split(' ')[2]),
    )
    this.hangUp()
    this.peer =
      named ?? nodes[(nodes.findIndex(({ unit }) => unit === this.peer.unit) + 1) % nodes.length] ?? this.peer
  }
}
