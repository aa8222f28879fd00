/**
 * What a request demands of the server, as command flags. The demands of a plain command are its own flags;
 * those of a command that runs a script are what the script declares. EXEC has the demands of its queue: it
 * writes if any queued command writes, and it needs complete data, or a loaded data set, if any queued
 * command does.
 */

import type { Client, Queued } from '../../../shared/client/client.ts'
import { type CommandEntry, flagBit, READS } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { requestsOfExec } from '../exec-requests.ts'

/** Beside `may_replicate`: the request logs only users, settings or scripts, and changes no key. */
export const LEAVES_KEYS: number = 1 << 28

const LOGS = flagBit.write | flagBit.may_replicate
/** EXEC has these flags if any queued command has them. */
const ANY = LOGS | READS | flagBit.denyoom
/** EXEC has these flags only if all queued commands have them. */
const ALL = flagBit.stale | flagBit.loading

/** The flags of one request, from its command and from what the request itself declares. */
export type OwnDemands = (entry: CommandEntry, args: Args) => number

/** The demands of a request: `own` for a plain one; for EXEC those of the whole queue. */
export function demandsOf(client: Client, entry: CommandEntry, args: Args, own: OwnDemands): number {
  return entry.name === 'exec' && client.queue !== null
    ? demandsOfAll(entry.flags, requestsOfExec(client.queue, args), own)
    : own(entry, args)
}

function demandsOfAll(exec: number, queue: readonly Queued[], own: OwnDemands): number {
  let any = exec
  let all = exec
  let leavesKeys = LEAVES_KEYS
  for (const { entry, args } of queue) {
    const flags = own(entry, args)
    any |= flags & ANY
    all &= flags
    if ((flags & LOGS) !== 0) leavesKeys &= flags
  }
  return (any & ~ALL) | (all & ALL) | leavesKeys
}
