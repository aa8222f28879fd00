/* An application that writes one number after the other, each until it is acknowledged. */
import { setTimeout as sleep } from 'node:timers/promises'

const KEYS = 32
const PAUSE_MS = 25
const RETRY_MS = 100

/** No two journals share keys, so none makes up for what another has lost. */
let journals = 0

export interface Connection {
  /** Rejects unless the write is acknowledged. */
  add(key: string, member: string): Promise<unknown>
  close(): void
}

/** What the application has met since it was last asked. */
export interface Experience {
  /** The longest time between two acknowledgements, and when that ended (wall-clock ms). */
  outageMs: number
  resumedAt: number
  /** Connections that nobody took, each with its time and the system's reason, to be found in the logs. */
  refused: string[]
  /** Error replies, by their first word. */
  errors: string[]
}

export class Journal {
  readonly name: string
  acknowledged = 0
  private readonly prefix = `journal-${journals++}`
  private readonly writing: Promise<void>
  private readonly missed = new Set<number>()
  private isRunning = true
  private lastAt = Date.now()
  private experience: Experience = { outageMs: 0, resumedAt: 0, refused: [], errors: [] }

  /** @param keepsConnection otherwise it connects for each write */
  constructor(name: string, connect: () => Promise<Connection>, keepsConnection = true) {
    this.name = name
    this.writing = this.write(connect, keepsConnection)
  }

  take(): Experience {
    const { experience } = this
    this.experience = { outageMs: 0, resumedAt: 0, refused: [], errors: [] }
    return experience
  }

  /** The keys that lack acknowledged writes, once for each, without those that were told before. */
  async lost(membersOf: (key: string) => Promise<string[]>): Promise<string[]> {
    const { acknowledged, missed } = this
    const sets = await Promise.all(Array.from({ length: KEYS }, (_, n) => membersOf(this.keyOf(n))))
    const found = new Set(sets.flat().map(Number))
    const lost = Array.from({ length: acknowledged }, (_, n) => n).filter(
      n => !found.has(n) && !missed.has(n),
    )
    for (const n of lost) missed.add(n)
    return lost.map(n => this.keyOf(n))
  }

  stop(): Promise<void> {
    this.isRunning = false
    return this.writing
  }

  private keyOf(n: number): string {
    return `${this.prefix}:${n % KEYS}`
  }

  private async write(connect: () => Promise<Connection>, keepsConnection: boolean): Promise<void> {
    while (this.isRunning) {
      let connection: Connection | undefined
      try {
        connection = await connect()
        do {
          await connection.add(this.keyOf(this.acknowledged), String(this.acknowledged))
          this.noteSuccess()
          await sleep(PAUSE_MS)
        } while (this.isRunning && keepsConnection)
      } catch (error) {
        this.noteFailure(error as NodeJS.ErrnoException)
        await sleep(RETRY_MS)
      }
      connection?.close()
    }
  }

  private noteSuccess(): void {
    const now = Date.now()
    if (now - this.lastAt > this.experience.outageMs)
      Object.assign(this.experience, { outageMs: now - this.lastAt, resumedAt: now })
    this.lastAt = now
    this.acknowledged++
  }

  private noteFailure({ syscall, message }: NodeJS.ErrnoException): void {
    const [word] = /^[A-Z]{3,}(?= )/.exec(message) ?? []
    if (syscall === 'connect') this.experience.refused.push(`${new Date().toISOString()} ${message}`)
    else if (word !== undefined) this.experience.errors.push(word)
  }
}
