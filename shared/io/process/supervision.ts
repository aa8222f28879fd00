/**
 * Notifies the init system that started us: systemd with datagrams to its NOTIFY_SOCKET, upstart by stopping
 * once. Messages and log lines are Redis's.
 *
 * The datagrams come from this very process, so `NotifyAccess=main`, the default for Type=notify, accepts
 * them.
 *
 * Departs from Redis: upstart is notified when the process is ready, not before.
 */
import type { Log } from '../../ports/log.ts'
import { sendDatagram } from '../libc.ts'

type Supervisor = 'systemd' | 'upstart'

export class Supervision {
  private readonly by: Supervisor | null
  private readonly log: Log
  private complained: boolean

  /** @param setting the directive `supervised`: no, systemd, upstart or auto */
  constructor(setting: string, log: Log) {
    this.log = log
    this.complained = false
    this.by = supervisor(setting)
    if (this.by === null) complain(setting, log)
    if (this.by === 'upstart') log.notice('supervised by upstart, will stop to signal readiness.')
    if (this.by !== 'systemd') return
    log.notice(
      'Supervised by systemd. Please make sure you set appropriate values for TimeoutStartSec and ' +
        'TimeoutStopSec in your service unit.',
    )
    this.status('Redis is loading...')
  }

  /** Sets the line for `systemctl status`. */
  status(text: string): void {
    this.notify(`STATUS=${text}`)
  }

  /** Reports that the start is complete. */
  ready(status: string): void {
    this.status(status)
    this.notify('READY=1')
    if (this.by !== 'upstart') return
    delete process.env.UPSTART_JOB
    process.kill(process.pid, 'SIGSTOP')
  }

  /** Reports that the process is ending. */
  stopping(): void {
    this.notify('STOPPING=1')
  }

  private notify(text: string): void {
    const path = process.env.NOTIFY_SOCKET
    if (this.by !== 'systemd' || path === undefined) return
    const sent = sendDatagram(path, Buffer.from(`${text}\n`))
    if (sent || this.complained) return
    this.complained = true
    this.log.warning(`systemd supervision error: ${path} does not take messages`)
  }
}

/** The init system to notify, from the directive `supervised` and the environment; null for none. */
export function supervisor(setting: string): Supervisor | null {
  const { UPSTART_JOB, NOTIFY_SOCKET } = process.env
  if (UPSTART_JOB !== undefined && (setting === 'upstart' || setting === 'auto')) return 'upstart'
  return NOTIFY_SOCKET !== undefined && (setting === 'systemd' || setting === 'auto') ? 'systemd' : null
}

function complain(setting: string, log: Log): void {
  if (setting === 'upstart') log.warning('upstart supervision requested, but UPSTART_JOB not found!')
  if (setting === 'systemd') log.warning('systemd supervision error: NOTIFY_SOCKET not found!')
}
