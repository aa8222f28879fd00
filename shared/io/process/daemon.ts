/**
 * `daemonize yes`. Node cannot fork, so the process starts the same program again in a new session, waits
 * until that accepts connections, and exits with 0; or with 1 and the reason if it does not. (Redis's parent
 * process exits at once, whatever becomes of its child.)
 */
import { spawn } from 'node:child_process'
import { closeSync, writeSync } from 'node:fs'
import { DAEMON_MARK, READY, REPORT_PIPE, readReport } from './daemon-report.ts'

/** Redis's default path for the pid file of a daemon. */
export const DAEMON_PIDFILE = '/var/run/redis.pid'

/** Before the directive `dir` changes it, because the daemon reads the same configuration again. */
const startDirectory = process.cwd()
const isDaemon = process.env[DAEMON_MARK] !== undefined
delete process.env[DAEMON_MARK]

/** Reports from the daemon to the process that started it; does nothing in other processes. */
export class Daemon {
  private open: boolean

  /** @param lastWarning returns the reason, if the process ends before it is ready */
  constructor(lastWarning: () => string) {
    this.open = isDaemon
    if (isDaemon) process.once('exit', () => this.tell(lastWarning()))
  }

  ready(): void {
    this.tell(READY)
  }

  private tell(word: string): void {
    if (!this.open) return
    this.open = false
    try {
      writeSync(REPORT_PIPE, word)
      closeSync(REPORT_PIPE)
    } catch {
      // The process that started us did not wait.
    }
  }
}

/** Whether this process must start the daemon instead of being it. */
export function mustDaemonize(daemonize: boolean, supervised: boolean): boolean {
  return daemonize && !supervised && !isDaemon
}

/** Whether this process is the daemon. */
export function isDaemonized(): boolean {
  return isDaemon
}

/**
 * Starts the daemon and ends this process.
 * @param stdin the configuration that this process has read from standard input
 */
export async function startDaemon(stdin: string | null): Promise<never> {
  const daemon = spawn(process.execPath, [...process.execArgv, ...process.argv.slice(1)], {
    cwd: startDirectory,
    detached: true,
    env: { ...process.env, [DAEMON_MARK]: '1' },
    stdio: [stdin === null ? 'ignore' : 'pipe', 'ignore', 'ignore', 'pipe'],
  })
  daemon.stdin?.end(stdin, 'latin1')
  const ended = new Promise<string>(resolve => {
    daemon.once('error', error => resolve(error.message))
    daemon.once('exit', (code, signal) => {
      resolve(
        `The daemon ${signal === null ? `exited with ${code}` : `was killed by ${signal}`} at its start.`,
      )
    })
  })
  const word = await readReport(daemon.stdio[REPORT_PIPE] as NodeJS.ReadableStream)
  if (word === READY) process.exit(0)
  process.stderr.write(`${word || (await ended)}\n`)
  process.exit(1)
}
