/**
 * The end of the process, requested by SHUTDOWN or a signal, with redis-server's log lines and exit codes.
 * Work that must come first (lagging replicas, a save) may take time and can be cancelled; the rest is done
 * at once. The exit code is 0, or 1 when a second signal forces the end.
 */

import { rmSync } from 'node:fs'
import { lowerCase } from '../../shared/bytes/ascii.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import { systemReason } from '../../shared/io/config-files.ts'
import type { ProcessLog } from '../../shared/io/log/log.ts'
import type { Supervision } from '../../shared/io/supervision.ts'
import type { Server } from '../engine/server.ts'
import type { ShutdownControl, ShutdownOptions } from '../subsystems.ts'
import type { Listeners } from './listeners.ts'
import type { Turns } from './turns.ts'

/** Something to do before the process ends; resolves to false when it failed and the process should go on. */
export type LastDuty = (options: ShutdownOptions, abandoned: () => boolean) => Promise<boolean>

export class Ending implements ShutdownControl {
  /** Run in this order. */
  readonly duties: LastDuty[]
  private readonly server: Server
  private readonly log: ProcessLog
  private readonly listeners: Listeners
  private readonly turns: Turns
  private readonly supervision: Supervision
  /** '' for none. */
  pidfile: string
  /** Callbacks for the failure of the current attempt; null when there is none. */
  private attempt: (() => void)[] | null
  /** How long to wait before restarting the program, ms; null: do not restart. */
  private anewAfterMs: number | null

  constructor(server: Server, log: ProcessLog, listeners: Listeners, turns: Turns, supervision: Supervision) {
    this.duties = []
    this.server = server
    this.log = log
    this.listeners = listeners
    this.turns = turns
    this.supervision = supervision
    this.pidfile = ''
    this.attempt = null
    this.anewAfterMs = null
  }

  /** Handles SIGTERM and SIGINT; ignores the hang-up of a terminal. */
  listen(store: ConfigStore): void {
    process.on('SIGHUP', () => {})
    for (const signal of ['SIGTERM', 'SIGINT'] as const) {
      process.on(signal, () => this.signalled(signal, store.list(`shutdown-on-${lowerCase(signal)}`)))
    }
  }

  /**
   * Ends the process after the turn. `onFailure` is called if the attempt fails; if another attempt is
   * already under way, it continues and its failure is reported. Only an attempt that need not wait for a
   * suspended script replaces it.
   */
  request(options: ShutdownOptions, onFailure: () => void): void {
    if (this.attempt !== null && (this.server.busy === null || waitsForScript(options))) {
      this.attempt.push(onFailure)
      return
    }
    const attempt = [...(this.attempt?.splice(0) ?? []), onFailure]
    this.attempt = attempt
    this.server.shuttingDown = true
    this.log.notice('User requested shutdown...')
    // The replies of this turn must leave first.
    setImmediate(() => void this.run(attempt, options))
  }

  /** DEBUG RESTART: see `ShutdownControl`. */
  restart(orderly: boolean, delayMs: number, onFailure: () => void): void {
    if (!orderly) {
      setImmediate(() => beginAnew(delayMs))
      return
    }
    this.anewAfterMs = delayMs
    this.request({ save: null, now: false, force: false, failover: false }, () => {
      this.anewAfterMs = null
      this.log.warning("Can't restart: error preparing for shutdown")
      onFailure()
    })
  }

  /** SHUTDOWN ABORT: true when an attempt was cancelled. */
  abort(): boolean {
    if (this.attempt === null) return false
    this.attempt = null
    this.server.shuttingDown = false
    this.log.notice('Shutdown manually aborted.')
    return true
  }

  private async run(attempt: (() => void)[], options: ShutdownOptions): Promise<void> {
    const abandoned = (): boolean => this.attempt !== attempt
    this.supervision.stopping()
    for (const duty of this.duties) {
      if (waitsForScript(options)) await this.turns.scriptEnded()
      const done = !abandoned() && (await duty(options, abandoned))
      const goOn = abandoned()
      if (!goOn && (done || options.force)) continue
      await this.listeners.reopen()
      if (!goOn) {
        this.attempt = null
        this.server.shuttingDown = false
        this.supervision.status("Error trying to save the DB, can't exit.")
        this.log.warning('Errors trying to shut down the server. Check the logs for more information.')
      }
      this.turns.begin()
      for (const onFailure of attempt) onFailure()
      return
    }
    this.finish()
  }

  private finish(): void {
    this.listeners.close()
    if (this.pidfile !== '') {
      this.log.notice('Removing the pid file.')
      removeFile(this.pidfile)
    }
    const unix = this.server.store.path('unixsocket')
    if (unix !== '') {
      this.log.notice('Removing the unix socket file.')
      const failure = removeFile(unix)
      if (failure !== null) this.log.warning(`Error removing the unix socket file: ${failure}`)
    }
    if (this.anewAfterMs !== null) beginAnew(this.anewAfterMs)
    this.log.warning('Redis is now ready to exit, bye bye...')
    process.exit(0)
  }

  private signalled(signal: 'SIGTERM' | 'SIGINT', words: readonly string[]): void {
    if (this.attempt !== null && signal === 'SIGINT') {
      this.log.warning('You insist... exiting now.')
      removeFile(this.pidfile)
      process.exit(1)
    }
    this.log.warning(`Received ${signal} scheduling shutdown...`)
    const save = words.includes('save') ? true : words.includes('nosave') ? false : null
    const options = {
      save,
      now: words.includes('now'),
      force: words.includes('force'),
      failover: words.includes('failover'),
    }
    this.request(options, () => {
      this.log.warning(
        `${signal} received but errors trying to shut down the server, check the logs for more information`,
      )
    })
  }
}

/** As in Redis, a script runs to its end first, unless NOSAVE gives it up. */
function waitsForScript({ save, failover }: ShutdownOptions): boolean {
  return save !== false || failover
}

/** Replaces the process by a new one with the same arguments. */
function beginAnew(delayMs: number): never {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, delayMs)
  const argv = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  process.execve!(process.execPath, argv, process.env)
  throw new Error('a program that is replaced does not go on')
}

/** Returns null, or why the file could not be removed. */
function removeFile(path: string): string | null {
  try {
    if (path !== '') rmSync(path, { force: true })
    return null
  } catch (error) {
    return systemReason(error)
  }
}
