/** What holds after every slice of the migrations. A node that finds otherwise stops. */
import { assert } from '../../../shared/bytes/assert.ts'
import type { Job } from './job.ts'

export function checkInvariants(jobs: readonly Job[], pausedSlots: ReadonlySet<number>): void {
  const running = jobs.filter(({ isOver }) => !isOver)
  for (const slot of pausedSlots) {
    assert(
      running.some(job => job.has(slot)),
      'requests wait only for a migration that is running',
    )
  }
  for (const { isCommitted, outcome } of jobs) {
    assert(isCommitted || outcome !== 'success', 'slots move only by a slot commit')
    assert(!isCommitted || outcome !== 'cancelled', 'one end alone does not call a slot commit off')
  }
}
