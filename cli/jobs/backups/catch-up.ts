/** Waits for the last writes of a primary to reach its store. */

import type { Info } from '../../core/connect/info.ts'
import type { Session } from '../../core/connect/session.ts'
import { until } from '../../core/operation/patience.ts'
import { Fatal } from '../../core/operation/refusal.ts'

const WAITING = { waitMs: 5000, pollMs: 100, strict: true }

/** Returns its latest INFO, and why the store still lacks them, or null. */
export async function catchUp(session: Session): Promise<{ info: Info; lag: string | null }> {
  let info = await session.info()
  const askedMs = info.timeMs
  const look = async (): Promise<string | null> => {
    info = await session.info()
    const { backup } = info
    if (backup === null || !(backup.restorableMs <= askedMs + 1)) return null
    const why = backup.problem === undefined ? '' : `: ${backup.problem}`
    return `The backups lack the last ${Math.ceil(backup.ageSeconds)} s of ${session.where}${why}`
  }
  const lag = await until(look, { ...WAITING, gaveUp: lack => lack }).catch((error: Error) => {
    if (error instanceof Fatal) return error.message
    throw error
  })
  return { info, lag }
}
