/** A CONFIG REWRITE that is under way may hold the server's new role, so it is completed first. */

import type { ShutdownStep } from '../../scheduler/shutdown-step.ts'
import type { Turns } from '../../scheduler/turns.ts'
import type { ConfigFile } from '../config-file.ts'

export function awaitRewrites(file: ConfigFile, turns: Turns): ShutdownStep {
  return function* ({ force }, abandoned) {
    if (!force && file.pending > 0) yield* turns.until(() => abandoned() || file.pending === 0)
    return true
  }
}
