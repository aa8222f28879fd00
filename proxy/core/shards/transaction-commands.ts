/** Which commands may be part of a transaction, which runs on one shard. `holdfast check` uses this too. */
import type { CommandEntry } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'

/** Whether the command may be part of a transaction on any shard. */
export function fitsAnySlot({ name, route }: CommandEntry, args: Args, db = 0): boolean {
  // SELECT of another database would change the slot of the requests that follow it.
  return /^(transaction|any|first|used)/.test(route!) || (name === 'select' && args.integer(1) === db)
}

/**
 * Whether the command's keys decide a transaction's slot. If neither this nor `fitsAnySlot` holds, it is
 * refused.
 */
export function decidesSlot({ route }: CommandEntry): boolean {
  return /^(keys|channel|split)/.test(route!)
}
