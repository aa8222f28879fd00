/**
 * The process's log. Its formats are in json.ts and line.ts.
 * As in Redis, syslog gets the lines in addition to the file or standard output.
 */

import { createRequire } from 'node:module'
import { isatty } from 'node:tty'
import type { Logger } from 'pino'
import { printable } from '../../bytes/printable.ts'
import { readable } from '../../bytes/text.ts'
import type { ConfigStore } from '../../config/store.ts'
import type { Log, LogFormat, LogLevel, RoleLetter, TimestampFormat } from '../../ports/log.ts'
import type * as Json from './json.ts'
import { logfmtLine, redisLine, timestamp } from './line.ts'
import { LogSink } from './sink.ts'
import { Syslog, type SyslogOptions } from './syslog.ts'

const LEVELS = { debug: 20, verbose: 30, notice: 40, warning: 50 }
const ROLE_WORDS: Record<RoleLetter, string> = {
  M: 'master',
  S: 'slave',
  X: 'sentinel',
  P: 'proxy',
  C: 'starting',
  K: 'pod',
}

type LevelName = keyof typeof LEVELS

export interface LogOptions {
  format: LogFormat
  timestamps?: TimestampFormat
  level: LogLevel
  /**
   * A path to append to, or '' for standard output. For each line, relative to the current working directory.
   */
  logfile: string
  /** Called for every line, because the role may change. */
  role: () => RoleLetter
  pid?: number
  now?: () => Date
  /** The descriptor to use as standard output. */
  stdout?: number
  /** Where lines also go. */
  syslog?: SyslogOptions | null
}

/**
 * Opens the log.
 * @throws "Can't open the log file: reason", in the form of Redis's fatal configuration error
 */
export function openLog(options: LogOptions): ProcessLog {
  return new ProcessLog(options)
}

/** The options that the directives determine, apart from syslog's. */
export function logOptions(
  store: ConfigStore,
): Required<Pick<LogOptions, 'format' | 'timestamps' | 'level' | 'logfile'>> {
  return {
    format: store.text('log-format') as LogFormat,
    timestamps: store.text('log-timestamp-format') as TimestampFormat,
    level: store.text('loglevel') as LogLevel,
    logfile: store.path('logfile'),
  }
}

export class ProcessLog implements Log {
  format: LogFormat
  timestamps: TimestampFormat
  level: LogLevel
  /** Whether lines go to a terminal: one of the two reasons to show the banner. */
  readonly toTerminal: boolean
  /** The last text logged at level warning: if the process ends, this is the reason. */
  lastWarning: string
  /** Called for every text at levels notice and warning, logged or not. */
  onLine: ((level: 'notice' | 'warning', text: string) => void) | null
  readonly #sink: LogSink
  #pino: Logger<LevelName, true> | null = null
  readonly #flush: () => void
  readonly #pid: number
  readonly #role: () => RoleLetter
  readonly #now: () => Date
  readonly #syslog: Syslog | null

  constructor(options: LogOptions) {
    const { pid = process.pid, now = () => new Date(), stdout = 1, role } = options
    this.format = options.format
    this.timestamps = options.timestamps ?? 'legacy'
    this.toTerminal = options.logfile === '' && isatty(stdout)
    this.lastWarning = ''
    this.onLine = null
    this.#pid = pid
    this.#role = role
    this.#now = now
    this.#syslog = options.syslog ? new Syslog(options.syslog) : null
    this.#sink = new LogSink(
      options.logfile,
      lines => this.warning(`${lines} log lines were lost: nobody was reading the log`, { lines }),
      stdout,
    )
    this.level = options.level
    this.#flush = () => this.flush()
    process.on('exit', this.#flush)
  }

  get avoidsDisk(): boolean {
    return this.#sink.avoidsDisk
  }

  set avoidsDisk(avoids: boolean) {
    this.#sink.avoidsDisk = avoids
  }

  /** Applies the directives that may change while the process runs. */
  configure(store: ConfigStore): void {
    const { format, timestamps, level } = logOptions(store)
    this.format = format
    this.timestamps = timestamps
    this.level = level
  }

  debug(text: string, fields?: Record<string, unknown>): void {
    this.#write('debug', text, fields)
  }

  verbose(text: string, fields?: Record<string, unknown>): void {
    this.#write('verbose', text, fields)
  }

  notice(text: string, fields?: Record<string, unknown>): void {
    this.#write('notice', text, fields)
    this.onLine?.('notice', readable(text))
  }

  warning(text: string, fields?: Record<string, unknown>): void {
    this.lastWarning = readable(text)
    this.#write('warning', text, fields)
    this.onLine?.('warning', readable(text))
  }

  #shows(level: LevelName): boolean {
    return this.level !== 'nothing' && LEVELS[level] >= LEVELS[this.level]
  }

  #loadJson(): void {
    try {
      const { jsonLogger } = createRequire(import.meta.url)('./json.ts') as typeof Json
      const role = (): string => ROLE_WORDS[this.#role()]
      this.#pino = jsonLogger(LEVELS, { pid: this.#pid, now: this.#now, role }, this.#sink)
    } catch (error) {
      // An upgrade may have removed the file.
      this.format = 'logfmt'
      this.warning(`log-format json needs a restart, because its code cannot be loaded: ${error}`)
    }
  }

  #write(level: LevelName, message: string, fields: Record<string, unknown> | undefined): void {
    if (!this.#shows(level)) return
    if (this.format === 'json' && this.#pino === null) this.#loadJson()
    // Each format has its own way with line breaks.
    const text = printable(readable(message), '\t\r\n')
    const at = this.#now()
    const time = timestamp(at, this.timestamps)
    // Collectors that are set up for Valkey read `timestamp` and `message`.
    if (this.format === 'json') this.#pino![level]({ ...fields, timestamp: time, message: text }, text)
    else {
      const line = this.format === 'logfmt' ? logfmtLine : redisLine
      this.#sink.write(line({ pid: this.#pid, role: this.#role(), time, level, text }))
    }
    this.#syslog?.write(level, at, printable(text, '\t'))
  }

  /** Whether lines are for people rather than for programs. */
  get plain(): boolean {
    return this.format === 'legacy' || this.format === 'redis'
  }

  /** Text as it is, several lines, at level notice: the banner. Only for a `plain` log. */
  raw(text: string): void {
    if (this.#shows('notice')) this.#sink.write(text)
  }

  /** Lines are written at once; this waits (at most a second) for a reader that has stalled. */
  flush(): void {
    this.#sink.flush()
  }

  close(): void {
    process.removeListener('exit', this.#flush)
    this.#sink.close()
  }
}
