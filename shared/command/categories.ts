/**
 * The ACL categories of a command: those it states, and those derived from its flags and its group. As in
 * Redis, a container gets no category from its group, but its subcommands do.
 */
import type { Command, CommandGroup } from './command.ts'

/** Every category, in Redis's order. `categoryBit` has room for 32. */
export const CATEGORIES = [
  '@keyspace',
  '@read',
  '@write',
  '@set',
  '@sortedset',
  '@list',
  '@hash',
  '@string',
  '@array',
  '@bitmap',
  '@hyperloglog',
  '@geo',
  '@stream',
  '@pubsub',
  '@admin',
  '@fast',
  '@slow',
  '@blocking',
  '@dangerous',
  '@connection',
  '@transaction',
  '@scripting',
  '@json',
  '@search',
  '@bloom',
  '@cuckoo',
  '@cms',
  '@topk',
  '@tdigest',
  '@timeseries',
] as const

type Category = (typeof CATEGORIES)[number]

/** Categories by group; null for groups without one, whose commands state their categories. */
const OF_GROUP: Record<CommandGroup, Category | null> = {
  string: '@string',
  list: '@list',
  set: '@set',
  hash: '@hash',
  'sorted-set': '@sortedset',
  stream: '@stream',
  array: '@array',
  json: '@json',
  search: '@search',
  bf: '@bloom',
  cf: '@cuckoo',
  cms: '@cms',
  topk: '@topk',
  tdigest: '@tdigest',
  timeseries: '@timeseries',
  bitmap: '@bitmap',
  hyperloglog: '@hyperloglog',
  geo: '@geo',
  connection: '@connection',
  transactions: '@transaction',
  scripting: '@scripting',
  module: null,
  generic: null,
  server: null,
  pubsub: null,
  cluster: null,
  sentinel: null,
}

// biome-ignore lint/suspicious/noExplicitAny: the context type does not matter here.
export function categories(command: Command<any>): string[] {
  const { flags } = command
  const has = new Set(command.categories)
  const ofGroup = OF_GROUP[command.group]
  if (ofGroup !== null && command.subcommands === undefined) has.add(ofGroup)
  if (flags.includes('write')) has.add('@write')
  if (flags.includes('readonly') && !has.has('@scripting')) has.add('@read')
  if (flags.includes('admin')) has.add('@admin').add('@dangerous')
  if (flags.includes('pubsub')) has.add('@pubsub')
  if (flags.includes('blocking')) has.add('@blocking')
  has.add(flags.includes('fast') ? '@fast' : '@slow')
  return CATEGORIES.filter(category => has.has(category))
}

/** The bit of a category in `CommandEntry.categoryBits`; 0 for an unknown name. */
export function categoryBit(name: string): number {
  const index = (CATEGORIES as readonly string[]).indexOf(name)
  return index < 0 ? 0 : 1 << index
}
