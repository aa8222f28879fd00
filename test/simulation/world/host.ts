/* What the machines of servers and sentinels have in common: a process at a time, clocks, a log, power. */
import { type ConfigLine, readConfig } from '../../../shared/config/parse.ts'
import type { JournalHost } from '../../../shared/journal/keeper/ports.ts'
import type { Clock } from '../../../shared/ports/clock.ts'
import type { Log } from '../../../shared/ports/log.ts'
import type { ProcessInfo } from '../../../shared/ports/process.ts'
import type { VirtualClock } from './clock.ts'
import { Life } from './life.ts'
import type { VirtualNetwork } from './network.ts'
import { SeededRandom } from './random.ts'
import type { VirtualStore } from './store.ts'

export const EPOCH_MS = 1_700_000_000_000
/** How far the monotonic clock advances at each reading, so that work in slices has slices. */
const US_PER_READING = 2
const NO_INCLUDES = { read: () => '', glob: () => [] }

export const NO_DESCRIPTOR_LIMIT = { forPeers: 0, scarce: () => false, exhausted: () => false }

export const PROCESS: ProcessInfo = {
  pid: 1,
  rss: 0,
  heapUsed: 0,
  cpuUser: 0,
  cpuSystem: 0,
  cpuUserMain: 0,
  cpuSystemMain: 0,
  executable: '/holdfast',
  configFile: '/etc/holdfast.conf',
  os: 'simulation',
  totalMemory: 2 ** 30,
  nodeVersion: '26.0.0',
  version: '0.0.0',
  commit: '00000000',
  buildId: '0.0.0+00000000',
}

/** The lines that `holdfast up` writes for each program. */
export type Written = Readonly<Record<'server' | 'sentinel' | 'proxy', readonly string[]>>

export interface Surroundings {
  /** Each configuration begins with these. Without them the nodes keep no journal, like those of 0.4.0. */
  readonly written?: Written | undefined
  readonly time: VirtualClock
  readonly random: SeededRandom
  readonly network: VirtualNetwork
  readonly store: VirtualStore
  /** Gets what is posted to `journal-webhook`, and answers with '' or a failure. */
  receiver?: (host: string, body: string, answer: (problem: string) => void) => void
  /** HOLDFAST_MACHINE of the processes that start at an address. */
  machines?: Readonly<Record<string, string>>
  zones?: Readonly<Record<string, string>>
  /** Adds a line to the trace. */
  note(who: string, text: string): void
}

export abstract class Host {
  readonly host: string
  /** The log of the current or last process. */
  log: string[] = []
  /** How far the wall clock is ahead. */
  skewMs = 0
  /** What the monotonic clock of the next process shows at the start of the run. */
  uptimeMs = 0
  /** How often a process was stopped here. */
  pauses = 0
  readonly world: Surroundings
  protected life: Life | null = null
  private isClockHeld = false

  constructor(world: Surroundings, host: string) {
    this.world = world
    this.host = host
  }

  get isRunning(): boolean {
    return this.life?.alive ?? false
  }

  get isPaused(): boolean {
    return this.life?.isPaused ?? false
  }

  abstract boot(): void

  /** The process is not told: it only never hears from its ports again. The system closes its sockets. */
  kill(): void {
    this.life?.close()
  }

  /** Until the next `boot` nothing answers at this address, and no peer learns that its connection is gone. */
  losePower(): void {
    this.world.network.unplug(this.host)
    this.kill()
  }

  /** SIGSTOP, and SIGCONT after `ms`. */
  pause(ms: number): void {
    this.pauses++
    this.life?.pause(ms)
  }

  /** For a checker that calls the process's code: its readings do not advance the clock. */
  unnoticed<T>(look: () => T): T {
    this.isClockHeld = true
    const seen = look()
    this.isClockHeld = false
    return seen
  }

  protected beginLife(): Life {
    if (this.isRunning) throw new Error(`${this.host} is running`)
    this.world.network.plugIn(this.host)
    this.life = new Life(this.world.time, this.host)
    this.log = []
    return this.life
  }

  private get clockMs(): number {
    return this.life?.alive ? this.life.clockMs : this.world.time.now
  }

  protected wallUs(): number {
    return Math.floor((EPOCH_MS + this.skewMs) * 1000 + this.clockMs * 1000)
  }

  protected journalHost(atExit: (() => void)[]): JournalHost {
    const post: JournalHost['post'] = (_url, { body }, done) => {
      const life = this.life!
      this.world.receiver!(this.host, body, problem => life.soon(() => done(problem)))
    }
    return { hostName: this.host, post, atExit: run => atExit.push(run) }
  }

  protected configLines(text: string): Iterable<ConfigLine> {
    return readConfig({ file: null, stdin: text, options: null }, NO_INCLUDES, () => {})
  }

  protected commonPorts(life: Life): { clock: Clock; timers: Life; random: SeededRandom; log: Log } {
    const { world, uptimeMs } = this
    let lastUs = 0
    const note = (text: string): void => {
      if (!life.alive) return
      this.log.push(text)
      world.note(this.host, text)
    }
    return {
      clock: {
        wallMs: () => Math.floor(this.wallUs() / 1000),
        wallUs: () => this.wallUs(),
        monotonicUs: () => {
          const us = Math.max((uptimeMs + life.clockMs) * 1000, lastUs + US_PER_READING)
          if (!this.isClockHeld) lastUs = us
          return us
        },
      },
      timers: life,
      random: new SeededRandom(world.random.below(2 ** 31)),
      log: { debug() {}, verbose() {}, notice: note, warning: note },
    }
  }
}
