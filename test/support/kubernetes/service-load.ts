/*
 * An application that writes one key after the other, through a Service or to the address that the sentinels
 * return, each until it is acknowledged. It records which writes were acknowledged, by which server, and the
 * longest time without an acknowledgement.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { Conversation, type Peer } from '../../../shared/io/net/conversation.ts'

const ANSWER_WITHIN_MS = 1000
/** Between two writes; without it, the application and its servers take a whole processor. */
const PAUSE_MS = 5

export class ServiceLoad {
  acknowledged: number
  /** Error replies by their text, which a client library would pass to the application. */
  readonly errors: Map<string, number>
  /** The number of connections opened. */
  connections: number
  private readonly find: () => Promise<Peer>
  private readonly password: string
  private readonly prefix: string
  private readonly checksRole: boolean
  private running: boolean
  private done: Promise<void>
  private readonly missed: Set<number>
  private lastAt: number
  private longestMs: number

  /**
   * @param find returns the address to write to; called for each connection
   * @param checksRole whether to leave a replica before writing, as clients of sentinels must
   */
  constructor(find: () => Promise<Peer>, password: string, prefix: string, checksRole = false) {
    this.checksRole = checksRole
    this.acknowledged = 0
    this.errors = new Map()
    this.connections = 0
    this.missed = new Set()
    this.find = find
    this.password = password
    this.prefix = prefix
    this.running = true
    this.lastAt = performance.now()
    this.longestMs = 0
    this.done = this.run()
  }

  /** The longest time between two acknowledgements since the last call, ms. */
  takeGap(): number {
    const gap = Math.max(this.longestMs, performance.now() - this.lastAt)
    this.longestMs = 0
    return Math.round(gap)
  }

  /** Resolves when this many more writes were acknowledged. */
  async more(count: number): Promise<void> {
    const wanted = this.acknowledged + count
    const deadline = performance.now() + 30_000
    while (this.acknowledged < wanted) {
      if (performance.now() > deadline) {
        throw new Error(`no write is acknowledged any more; errors: ${JSON.stringify([...this.errors])}`)
      }
      await sleep(2)
    }
  }

  async stop(): Promise<void> {
    this.running = false
    await this.done
  }

  /** The number of acknowledged writes that a server lacks, without those that were counted before. */
  async lost(server: Peer): Promise<number> {
    const conversation = await Conversation.open(server, 5000, ['', this.password])
    let lost = 0
    for (let from = 0; from < this.acknowledged; from += 1000) {
      const count = Math.min(1000, this.acknowledged - from)
      const keys = Array.from({ length: count }, (_, at) => this.key(from + at))
      const found = (await conversation.ask('MGET', ...keys)) as (string | null)[]
      for (const [at, value] of found.entries()) {
        if (value === String(from + at) || this.missed.has(from + at)) continue
        this.missed.add(from + at)
        lost++
      }
    }
    conversation.close()
    return lost
  }

  private key(at: number): string {
    return `${this.prefix}:${at}`
  }

  private async run(): Promise<void> {
    while (this.running) {
      let conversation: Conversation | null = null
      try {
        conversation = await Conversation.open(await this.find(), ANSWER_WITHIN_MS, ['', this.password])
        this.connections++
        const usable = !this.checksRole || String(await conversation.ask('ROLE')).startsWith('master')
        while (usable && this.running) {
          const answer = await conversation.ask('SET', this.key(this.acknowledged), String(this.acknowledged))
          if (answer instanceof Error) {
            const text = answer.message.split(' ')[0]!
            this.errors.set(text, (this.errors.get(text) ?? 0) + 1)
            // Like client libraries after READONLY: opens another connection.
            break
          }
          this.note()
          await sleep(PAUSE_MS)
        }
      } catch {
        // Connections end when their server does.
      }
      conversation?.close()
      await sleep(2)
    }
  }

  private note(): void {
    const now = performance.now()
    this.longestMs = Math.max(this.longestMs, now - this.lastAt)
    this.lastAt = now
    this.acknowledged++
  }
}
