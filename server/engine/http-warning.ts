/** Logs a warning, at most once a minute, when browsers were made to send requests here. */
import type { Log } from '../../shared/ports/log.ts'

const AT_MOST_EVERY_MS = 60_000

export class HttpWarning {
  /** When the last warning was logged, wall-clock ms. */
  private at = 0

  warn(log: Log, now: number, address: string): void {
    if (now - this.at < AT_MOST_EVERY_MS) return
    this.at = now
    log.warning(
      'Possible SECURITY ATTACK detected. It looks like somebody is sending POST or Host: commands ' +
        'to Redis. This is likely due to an attacker attempting to use Cross Protocol Scripting to ' +
        `compromise your Redis instance. Connection from ${address} aborted.`,
    )
  }
}
