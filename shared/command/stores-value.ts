/**
 * Which writes only store a value. With `pipeline-order release` these go to all shards together. Any other
 * write may hand work to another client or give up a lock, so it waits for the earlier requests.
 */
import type { Args } from '../resp/args.ts'
import type { CommandGroup } from './command.ts'
import type { CommandEntry } from './entry.ts'

/** Lists, sorted sets, streams and arrays are missing, because queues are made of them. */
const OF_VALUES: readonly CommandGroup[] = [
  'string',
  'bitmap',
  'hash',
  'set',
  'hyperloglog',
  'geo',
  'json',
  'timeseries',
  'bf',
  'cf',
  'cms',
  'topk',
  'tdigest',
]
const EXPIRIES = ['expire', 'pexpire']

/** By its whole definition, which only servers and tools have. */
export function storesValue({ definition, name }: CommandEntry): boolean {
  const { flags, group, keys = [] } = definition
  const deletes = keys.some(spec => spec.flags.includes('delete') || spec.flags.includes('RM'))
  return flags.includes('write') && (EXPIRIES.includes(name) || (OF_VALUES.includes(group) && !deletes))
}

/** An expiry that is not positive deletes its key. */
export function deletesByExpiry({ name }: CommandEntry, args: Args): boolean {
  return EXPIRIES.includes(name) && !(args.integer(2) > 0)
}
