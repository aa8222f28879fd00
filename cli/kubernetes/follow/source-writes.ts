/**
 * Stops the source's writes. First comes a pause without a foreseeable end, so that relayed clients wait for
 * the takeover. Clients that are left behind should get errors instead: that is `min-replicas-to-write`,
 * which the source's own sentinels do not undo as they would REPLICAOF.
 */
import type { Answer } from '../../../shared/io/net/conversation.ts'

/** Rejects at an error reply. */
export type Ask = (...words: string[]) => Promise<Answer>

const YEAR_MS = 365 * 86_400_000

export async function pauseWrites(ask: Ask, ms = YEAR_MS): Promise<void> {
  await ask('CLIENT', 'PAUSE', String(ms), 'WRITE')
}

export async function endPause(ask: Ask): Promise<void> {
  await ask('CLIENT', 'UNPAUSE')
}

/** If it fails, the pause goes on. */
export async function refuseWrites(ask: Ask): Promise<void> {
  // A lag of 0 would switch the rule off.
  await ask('CONFIG', 'SET', 'min-replicas-max-lag', '10')
  await ask('CONFIG', 'SET', 'min-replicas-to-write', '1000000')
  await endPause(ask)
}
