/** The slots that a request's arguments name. A proxy and the nodes behind it have to agree on them. */
import { keySlot } from '../bytes/key-slot.ts'
import type { Args } from '../resp/args.ts'
import type { CommandEntry } from './entry.ts'

export function slotOfArgument(args: Args, i: number): number {
  return keySlot(args.buf, args.off[i]!, args.len[i]!)
}

/** Whether a command is about the selected database. In one other than 0, it has that database's slot. */
export function usesDatabase({ keys, name, route }: CommandEntry): boolean {
  if (keys.any || route === 'cursor') return true
  return route?.startsWith('slots:') ? name !== 'flushall' : name.startsWith('ts.')
}

/**
 * The cursor of SCAN or BLESS SCAN behind a proxy before shards. One in an unusual form is none of ours, and
 * begins again.
 */
export function routedCursor(request: Args): number {
  return Math.max(0, request.integer(request.is(0, 'BLESS') ? 2 : 1) || 0)
}
