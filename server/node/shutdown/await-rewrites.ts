/**
 * A CONFIG REWRITE that is under way may hold the server's new role, so it is completed first; and so is a
 * save of the shared settings.
 */

import type { ShutdownStep } from '../../scheduler/shutdown-step.ts'
import type { Turns } from '../../scheduler/turns.ts'
import type { ConfigFile } from '../config-file.ts'

export function awaitRewrites({ file }: ConfigFile, turns: Turns): ShutdownStep {
  return function* ({ force }, abandoned) {
    if (!force) yield* turns.until(() => abandoned() || !(file.isSaving || file.follows?.isSaving))
    return true
  }
}
