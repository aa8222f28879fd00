/** How many different first words of error replies are counted separately. */
const ERRORS_MAX = 128
/** Counted instead of the words once there are more. */
const TOO_MANY = 'ERRORSTATS_DISABLED'
/** Longest first word of an error reply; a longer one counts as ERR, as in Redis. */
const WORD_MAX = 30

/** What one I/O thread has done. */
export interface ThreadFigures {
  /** From 1. */
  readonly number: number
  readonly clients: number
  readonly reads: number
  readonly writes: number
  /** For how long it has not slept. */
  readonly activeSeconds: number
}

/** Counters of the whole server, as INFO stats reports them; CONFIG RESETSTAT zeroes most. */
export class Stats {
  commands = 0
  connections = 0
  rejectedConnections = 0
  netIn = 0
  netOut = 0
  /** Chunks read from and replies written to connections. */
  reads = 0
  writes = 0
  /** Reads, writes and TLS handshakes by I/O threads. */
  threadedReads = 0
  threadedWrites = 0
  threadedHandshakes = 0
  /** How often the requests of several clients were looked at ahead, and how many. */
  prefetchBatches = 0
  prefetchEntries = 0
  netReplIn = 0
  netReplOut = 0
  unexpectedErrors = 0
  divergences = 0
  /** Commands of the primary or of the append only file about keys of types that we lack. */
  skippedCommands = 0
  errorReplies = 0
  syncFull = 0
  syncPartialOk = 0
  syncPartialErr = 0
  outputBufferDrops = 0
  queryBufferDrops = 0
  evictedClients = 0
  throttledRequests = 0
  latestForkUsec = 0
  totalForks = 0
  peakMemory = 0
  /** The calls that entered the slow log: their number, their time together, and the longest. */
  slowCalls = 0
  slowUsec = 0
  slowestUsec = 0
  expireCycleUsec = 0
  /** Full validations of values that clients sent (RESTORE). */
  payloadChecks = 0
  /** Turns of the event loop that had work, their total time, and the commands' part of it. */
  loopCycles = 0
  loopUsec = 0
  loopCommandUsec = 0
  /** Time of the timer's ticks. */
  cronUsec = 0
  /** The longest turn, and the most commands in one. */
  loopUsecMax = 0
  loopCommandsMax = 0
  /** The next error is one that a script passes on: it has already been counted. */
  countedBefore = false
  /** Error replies by first word; only TOO_MANY after a flood of different words. */
  readonly errors: Map<string, number> = new Map()
  /** Called once, with all words so far, when their number exceeds the limit. */
  onFlood: (words: string[]) => void = () => {}

  /** Counts a turn that took `usec`, of which its `commands` took `commandUsec`. */
  turn(usec: number, commandUsec: number, commands: number): void {
    this.loopCycles++
    this.loopUsec += usec
    this.loopCommandUsec += commandUsec
    if (usec > this.loopUsecMax) this.loopUsecMax = usec
    if (commands > this.loopCommandsMax) this.loopCommandsMax = commands
  }

  /** Counts one error reply. */
  error(text: string): void {
    if (this.countedBefore) {
      this.countedBefore = false
      return
    }
    this.errorReplies++
    const space = text.indexOf(' ')
    const word = space < 0 || space > WORD_MAX ? 'ERR' : text.slice(0, space)
    const count = this.errors.get(word)
    if (count !== undefined) this.errors.set(word, count + 1)
    else if (!this.errors.has(TOO_MANY)) this.countNew(word)
  }

  /**
   * Bounds the number of words, which users can invent: from the 129th on, all errors are counted together
   * (Redis 7.2.5).
   */
  private countNew(word: string): void {
    const { errors } = this
    if (errors.size < ERRORS_MAX) {
      errors.set(word, 1)
      return
    }
    this.onFlood([...errors.keys()])
    errors.clear()
    errors.set(TOO_MANY, 1)
  }

  reset(): void {
    const { peakMemory } = this
    this.errors.clear()
    for (const [name, value] of Object.entries(this)) {
      if (typeof value === 'number') (this as unknown as Record<string, number>)[name] = 0
    }
    this.peakMemory = peakMemory
  }
}
