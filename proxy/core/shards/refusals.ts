/** What is refused before shards although its route does not say so. `holdfast check` judges by it too. */
import type { CommandEntry } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'

/** It may be in a transaction of any slot. */
export function isPlaceless({ name, route }: CommandEntry, args: Args): boolean {
  // A server would refuse another database only at EXEC, and run the rest in database 0.
  return /^(transaction|any|first|used)/.test(route!) || (name === 'select' && args.integer(1) === 0)
}

/** Its keys give a transaction its slot. A command that is neither this nor placeless cannot be in one. */
export function isPlaced({ route }: CommandEntry): boolean {
  return /^(keys|channel|split)/.test(route!)
}
