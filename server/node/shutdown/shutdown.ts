/**
 * The shutdown, requested by SHUTDOWN or a signal, with redis-server's log lines and exit codes.
 * Work that must come first (lagging replicas, a save) may take time and can be cancelled; the rest is done
 * at once. The exit code is 0, or 1 when a second signal forces the end.
 */

import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { failureOf } from '../../../shared/disk/attempt.ts'
import type { Log } from '../../../shared/ports/log.ts'
import type { ShutdownSignal } from '../../../shared/ports/process.ts'
import { HELLO_CHANNEL, SHUTTING_DOWN } from '../../../shared/replication/hello.ts'
import type { Server } from '../../engine/server.ts'
import type { ShutdownOptions, ShutdownStep } from '../../scheduler/shutdown-step.ts'
import { runTask, type Task, waitFor } from '../../scheduler/task.ts'
import type { Turns } from '../../scheduler/turns.ts'
import type { ShutdownControl } from '../../subsystems.ts'
import type { Listeners, NodePorts } from '../ports.ts'

export class Shutdown implements ShutdownControl {
  /** Run in this order. */
  private readonly steps: readonly ShutdownStep[]
  private readonly server: Server
  private readonly log: Log
  private readonly listeners: Listeners
  private readonly turns: Turns
  private readonly ports: NodePorts
  /** '' for none. */
  pidfile: string
  /** Callbacks for the failure of the current attempt; null when there is none. */
  private attempt: (() => void)[] | null
  /** How long to wait before restarting the program, ms; null: do not restart. */
  private restartAfterMs: number | null

  constructor(server: Server, listeners: Listeners, turns: Turns, ports: NodePorts, steps: ShutdownStep[]) {
    this.steps = steps
    this.server = server
    this.log = ports.log
    this.listeners = listeners
    this.turns = turns
    this.ports = ports
    this.pidfile = ''
    this.attempt = null
    this.restartAfterMs = null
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
    this.turns.begin()
    this.server.pubsub.publish(latin1Bytes(HELLO_CHANNEL), latin1Bytes(SHUTTING_DOWN))
    // The replies of this turn must leave first.
    this.turns.timers.soon(() => runTask(this.run(attempt, options)))
  }

  /** DEBUG RESTART: see `ShutdownControl`. */
  restart(orderly: boolean, delayMs: number, onFailure: () => void): void {
    if (!orderly) {
      this.turns.timers.soon(() => this.ports.process.restart(delayMs))
      return
    }
    this.restartAfterMs = delayMs
    this.request({ save: null, now: false, force: false, failover: false }, () => {
      this.restartAfterMs = null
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

  private *run(attempt: (() => void)[], options: ShutdownOptions): Task {
    const abandoned = (): boolean => this.attempt !== attempt
    this.ports.process.reportStopping()
    for (const step of this.steps) {
      if (waitsForScript(options)) yield* this.turns.scriptEnded()
      const done = !abandoned() && (yield* step(options, abandoned))
      const goOn = abandoned()
      if (!goOn && (done || options.force)) continue
      yield* this.listenAgain()
      if (!goOn) {
        this.attempt = null
        this.server.shuttingDown = false
        this.ports.process.reportStatus("Error trying to save the DB, can't exit.")
        this.log.warning('Errors trying to shut down the server. Check the logs for more information.')
      }
      this.turns.begin()
      if (this.attempt === null) this.server.pauses.end('shutdown')
      for (const onFailure of attempt) onFailure()
      return
    }
    this.finish()
  }

  private *listenAgain(): Task {
    if (!this.listeners.isClosed) return
    const failure = yield* waitFor<string | null>(resume => this.listeners.open(resume))
    if (failure !== null) this.log.warning(failure)
  }

  private finish(): void {
    this.listeners.close()
    if (this.pidfile !== '') {
      this.log.notice('Removing the pid file.')
      this.removeFile(this.pidfile)
    }
    const unix = this.server.store.path('unixsocket')
    if (unix !== '') {
      this.log.notice('Removing the unix socket file.')
      const failure = this.removeFile(unix)
      if (failure !== null) this.log.warning(`Error removing the unix socket file: ${failure}`)
    }
    if (this.restartAfterMs !== null) return this.ports.process.restart(this.restartAfterMs)
    this.log.warning('Redis is now ready to exit, bye bye...')
    this.ports.process.exit(0)
  }

  /** Returns null, or why the file could not be removed. */
  private removeFile(path: string): string | null {
    return path === '' ? null : failureOf(() => this.ports.files.removeNow(path))
  }

  signalled(signal: ShutdownSignal): void {
    if (this.attempt !== null && signal === 'SIGINT') {
      this.log.warning('You insist... exiting now.')
      this.removeFile(this.pidfile)
      return this.ports.process.exit(1)
    }
    this.log.warning(`Received ${signal} scheduling shutdown...`)
    const words = this.server.store.list(`shutdown-on-${lowerCase(signal)}`)
    const save = words.includes('save') ? true : words.includes('nosave') ? false : null
    const options = {
      save,
      now: words.includes('now'),
      force: words.includes('force'),
      failover: words.includes('failover'),
      safe: words.includes('safe'),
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
