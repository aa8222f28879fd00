/** Reads the number of a slot. */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import type { Args } from '../../../shared/resp/args.ts'

export const INVALID_SLOT = 'ERR Invalid or out of range slot'

/** The slot at argument i, or null. */
export function slotArgument(args: Args, i: number): number | null {
  const slot = args.integer(i)
  return slot >= 0 && slot < SLOT_COUNT ? slot : null
}
