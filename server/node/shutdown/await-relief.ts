/** Lets the supervisor keep a replica running while its sync set cannot do without it. */
import type { Process } from '../../../shared/ports/process.ts'
import type { Quorum } from '../../quorum/quorum.ts'
import type { ShutdownStep } from '../../scheduler/shutdown-step.ts'
import { waitFor } from '../../scheduler/task.ts'

export function awaitRelief(quorum: Quorum, { askToLeave }: Process): ShutdownStep {
  return function* ({ now }) {
    const { leader, self } = quorum.status()
    if (!now && leader !== null && askToLeave) yield* waitFor(resume => askToLeave(self.id, leader, resume))
    return true
  }
}
