/**
 * Members of a sync set drop the sentinels' hellos in their stream, but each would make them write and sync
 * their files. So an idle primary logs only a few. Those keep the links from timing out, and show a disk that
 * hangs. After a write all are logged for a while: it takes a further sync to make the checksum file durable.
 */
import type { CommandLog } from './command-log.ts'

/** A sentinel greets every 2 s, so the log is still for less than 5 s. */
const QUIET_MS = 2500
/** With a shorter `repl-timeout` the links need every hello. So do those of a standby site. */
const TIMEOUT_MIN_S = 10

export class IdleHellos {
  private loggedAt = 0
  /** The bytes of the log that may be changes, and when that number was new. */
  private written = 0
  private writtenAt = 0

  /** Whether the hello that has just arrived stays out of the log. */
  omits(log: CommandLog, now: number, replTimeoutSeconds: number): boolean {
    const written = log.end - log.inertBytes
    if (written !== this.written) this.writtenAt = now
    this.written = written
    const isIdle = now - this.writtenAt >= QUIET_MS
    const isPatient = replTimeoutSeconds >= TIMEOUT_MIN_S && log.onDisk.demand === null
    if (isIdle && isPatient && now - this.loggedAt < QUIET_MS) return true
    this.loggedAt = now
    return false
  }
}
