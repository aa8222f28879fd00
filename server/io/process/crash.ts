/**
 * An unexpected exception in our own code: logged as redis-server logs a crash, then the process exits with
 * code 1.
 */
import { trim } from '../../../shared/bytes/ascii.ts'
import type { Log } from '../../../shared/ports/log.ts'

export function reportCrashes(log: Log, version: string): void {
  process.on('uncaughtException', error => {
    log.warning('=== REDIS BUG REPORT START: Cut & paste starting from here ===')
    log.warning(`Redis ${version} crashed: ${error instanceof Error ? error.message : String(error)}`)
    if (error instanceof Error) {
      for (const line of (error.stack ?? '').split('\n').slice(1)) log.warning(trim(line))
    }
    log.warning('=== REDIS BUG REPORT END. ===')
    process.exit(1)
  })
}
