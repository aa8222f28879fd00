/**
 * The commands by which a client takes an element. It then exists only in that client, which usually records
 * it with a write: Celery adds the job to `unacked`, and drops it if that fails. A handover waits for that
 * (server/replication/wind-down.ts).
 */
import type { Client } from '../../../shared/client/client.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'

/** BLMOVE and XREADGROUP are not among them: they leave a record on the server. */
const BLOCKING_POPS = new Set(['blpop', 'brpop', 'blmpop', 'bzpopmin', 'bzpopmax', 'bzmpop'])
const POPS = new Set([...BLOCKING_POPS, 'lpop', 'rpop', 'lmpop', 'zpopmin', 'zpopmax', 'zmpop', 'spop'])

/** Whether the client's last command was a pop, blocking or not. */
export function hasPopped({ lastCommand }: Client): boolean {
  return lastCommand !== null && POPS.has(lastCommand.name)
}

export function isBlockingPop({ name }: CommandEntry): boolean {
  return BLOCKING_POPS.has(name)
}
