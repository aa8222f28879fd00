/**
 * Which server of the source takes writes now. `follow.host` may be a sentinel, a server whose hellos lead to
 * its sentinels, or a server without any. There is none from the start of a failover to the promotion, so
 * that no write is acknowledged by a server that is being deposed.
 *
 * The sentinels that were found are noted on the volume. A pod that restarts, and the takeover, need them
 * when `follow.host` has died, or publishes no hellos because its writes are paused.
 */
import { EventEmitter } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Peer } from '../../../shared/io/net/conversation.ts'
import { contact } from '../contact.ts'
import { samePeer } from '../find-primary.ts'
import type { Pod } from '../pod.ts'
import { Hellos } from './hellos.ts'
import { isSentinel, OldSentinels } from './old-sentinels.ts'
import type { Source } from './source.ts'

const LOOK_MS = 50
const RETRY_MS = 500
/** Sentinels publish a hello every two seconds. */
const HELLO_WITHIN_MS = 2500
const REPORT_AGAIN_MS = 60_000

const nameOf = ({ host, port }: Peer): string => `${host}:${port}`

/** `change` is emitted when `present` has changed. */
export class SourcePrimary extends EventEmitter<{ change: [] }> implements Disposable {
  present: Peer | null = null
  /** What has last gone wrong. */
  problem = 'it does not answer'
  readonly sentinels: OldSentinels
  /** `follow.host` is known to be one. */
  private isServer = false
  private isOver = false
  /** The sentinels' address of `present`; '' while no sentinel has been heard. */
  private address = ''
  /** The sentinels' address of each server that has been `present`, by its run ID. */
  private readonly addresses = new Map<string, string>()
  private readonly reportedAt = new Map<string, number>()
  private noted = ''
  private readonly path: string
  private readonly source: Source
  private readonly log: (text: string) => void

  constructor(pod: Pod, source: Source, log: (text: string) => void) {
    super()
    this.path = join(pod.dataDirectory, 'followed-sentinels')
    this.source = source
    this.log = log
    this.sentinels = new OldSentinels(source, () => this.leaveDeposed(), this.report)
    this.recall()
    void this.run()
  }

  /** Resolves to null if there is none within that time. */
  async within(ms: number): Promise<Peer | null> {
    for (const end = performance.now() + ms; this.present === null && performance.now() < end;)
      await sleep(LOOK_MS)
    return this.present
  }

  private readonly report = (problem: string): void => {
    this.problem = problem
    if (this.isOver || performance.now() < (this.reportedAt.get(problem) ?? 0)) return
    this.reportedAt.set(problem, performance.now() + REPORT_AGAIN_MS)
    this.log(problem)
  }

  /** Runs `step` until it returns true. */
  private async repeat(step: () => Promise<boolean>): Promise<void> {
    while (!this.isOver) {
      try {
        if (await step()) return
        await sleep(LOOK_MS)
      } catch (error) {
        this.report(`The source cannot be asked: ${(error as Error).message}`)
        await sleep(RETRY_MS)
      }
    }
  }

  private async run(): Promise<void> {
    const { sentinels, source } = this
    const refused = (why: string): unknown => sentinels.view === null && this.report(why)
    const listener = (): Hellos => new Hellos(source, hello => this.isOver || sentinels.hear(hello), refused)
    // Either server may die, and the hellos may be all that can be heard of the sentinels.
    using atGiven = listener()
    using atLast = listener()
    let last: Peer | null = null
    let aloneAt = Number.POSITIVE_INFINITY
    void this.repeat(async () => {
      this.isServer = !(await isSentinel(source))
      if (this.isServer) aloneAt = performance.now() + HELLO_WITHIN_MS
      else if (!this.isOver) sentinels.meet('', source)
      return true
    })
    await this.repeat(async () => {
      last = this.present ?? last
      if (this.isServer) atGiven.listenAt(source)
      if (last !== null && last !== source) atLast.listenAt(last)
      this.remember()
      if (sentinels.view !== null) await this.choose()
      else if (performance.now() >= aloneAt) this.move(source)
      return false
    })
  }

  /** At each word of a sentinel. */
  private leaveDeposed(): void {
    const { primary, isLeaving } = this.sentinels.view!
    const { address } = this
    if (this.present === null || !(isLeaving || (address !== '' && address !== nameOf(primary)))) return
    this.report(`The sentinels of the source are replacing ${nameOf(this.present)}, so its clients wait`)
    this.move(null)
  }

  /**
   * The sentinels' address comes first, because `follow.host` may be a Service that leads to any server. But
   * it may be of no use in this network, while `follow.host` leads to that server.
   */
  private async choose(): Promise<void> {
    const { primary, isLeaving } = this.sentinels.view!
    const address = nameOf(primary)
    if (isLeaving || (this.present !== null && this.address === address)) return
    const [named, given] = await Promise.allSettled(
      (this.isServer ? [primary, this.source] : [primary]).map(peer => this.runIdOfPrimary(peer)),
    )
    const isGiven =
      named!.status === 'rejected' &&
      given?.status === 'fulfilled' &&
      (this.addresses.get(given.value) ?? address) === address
    const found = isGiven ? given : named!
    if (found.status === 'rejected') {
      this.move(null)
      throw found.reason
    }
    const { view } = this.sentinels
    if (view!.isLeaving || !samePeer(view!.primary, primary)) return
    this.address = address
    this.addresses.set(found.value, address)
    this.log(`The sentinels of the source name ${address} as the primary of '${this.sentinels.name}'`)
    this.move(isGiven || samePeer(primary, this.source) ? this.source : primary)
  }

  private async runIdOfPrimary(peer: Peer): Promise<string> {
    using server = await contact(this.source, 'server', peer)
    const { role, runId } = await server.info()
    if (role !== 'primary') throw new Error(`${nameOf(peer)} is no primary`)
    return runId!
  }

  private move(to: Peer | null): void {
    if (to === this.present) return
    this.present = to
    this.emit('change')
  }

  private recall(): void {
    try {
      const [given, name, known] = JSON.parse(readFileSync(this.path, 'utf8'))
      if (given !== nameOf(this.source) || (this.sentinels.name ||= name) !== name) return
      for (const [id, peer] of known) this.sentinels.meet(id, peer)
    } catch {
      // They are found anew.
    }
  }

  private remember(): void {
    const known = [...this.sentinels.known].filter(([id]) => id !== '')
    const text = JSON.stringify([nameOf(this.source), this.sentinels.name, known])
    if (known.length === 0 || text === this.noted) return
    this.noted = text
    try {
      writeFileSync(this.path, text)
    } catch (error) {
      this.log(`The sentinels of the source could not be noted: ${(error as Error).message}`)
    }
  }

  [Symbol.dispose](): void {
    this.isOver = true
    this.sentinels[Symbol.dispose]()
  }
}
