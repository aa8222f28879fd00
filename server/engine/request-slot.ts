/** What decides the slot of a request: its keys, its shard channels, or a database other than 0. */
import { slotOfDatabase } from '../../shared/bytes/key-slot.ts'
import { slotOfArgument, usesDatabase } from '../../shared/command/argument-slot.ts'
import { type CommandEntry, flagBit } from '../../shared/command/entry.ts'
import { FoundKeys } from '../../shared/command/found-keys.ts'
import type { Args } from '../../shared/resp/args.ts'

/** In place of a slot: there are no keys; they are in several slots. */
export const NO_SLOT = -1
export const CROSS_SLOT = -2

const found = new FoundKeys()

/** SUNSUBSCRIBE is missing: as in Redis 8, a subscription can be ended wherever its slot is by now. */
export function hasShardChannels({ flags, name }: CommandEntry): boolean {
  return (flags & flagBit.pubsub) !== 0 && (name === 'spublish' || name === 'ssubscribe')
}

/** The arguments that are keys or shard channels; valid until the next call. */
export function routedArguments(entry: CommandEntry, args: Args): FoundKeys {
  entry.keys.find(args, found)
  if (hasShardChannels(entry)) {
    for (let i = 1; i < (entry.name === 'spublish' ? 2 : args.argc); i++) found.add(i, 0)
  }
  return found
}

/** The slot of a request with a valid arity, `NO_SLOT` or `CROSS_SLOT`. */
export function slotOfRequest(entry: CommandEntry, args: Args, db: number): number {
  if (db !== 0 && usesDatabase(entry)) return slotOfDatabase(db)
  const { only } = entry.keys
  if (only > 0) return slotOfArgument(args, only)
  const { count, at } = routedArguments(entry, args)
  if (count === 0) return NO_SLOT
  const slot = slotOfArgument(args, at[0]!)
  for (let i = 1; i < count; i++) if (slotOfArgument(args, at[i]!) !== slot) return CROSS_SLOT
  return slot
}

const KEY_COUNT = 2

/** The slot of the keys that a request for a script declares, or `NO_SLOT`. */
export function declaredSlot(request: Args): number {
  const declares = request.argc > KEY_COUNT + 1 && request.integer(KEY_COUNT) > 0
  return declares ? slotOfArgument(request, KEY_COUNT + 1) : NO_SLOT
}
