/**
 * The reply of COMMAND INFO for one command: ten elements in Redis's order; sets and maps depend on the
 * protocol.
 */
import { constantReply } from '../resp/constant-reply.ts'
import type { ReplyWriter } from '../resp/reply-writer.ts'
import { categories } from './categories.ts'
import type { CommandFlag, KeySpec } from './command.ts'
import { type CommandEntry, flagBit } from './entry.ts'
import { keyBits, keyFlags } from './found-keys.ts'
import { keyRange } from './keys.ts'

/** The flags that COMMAND INFO shows, in Redis's order; Redis does not show the others to clients either. */
const SHOWN: readonly CommandFlag[] = [
  'write',
  'readonly',
  'denyoom',
  'admin',
  'pubsub',
  'noscript',
  'blocking',
  'loading',
  'stale',
  'skip_monitor',
  'skip_slowlog',
  'asking',
  'fast',
  'no_auth',
  'no_mandatory_keys',
  'no_async_loading',
  'no_multi',
  'movablekeys',
  'allow_busy',
]

/** Replies with all commands: for COMMAND, and COMMAND INFO without names. */
export const replyAll = constantReply<readonly CommandEntry[]>((reply, entries) => {
  const commands = entries.filter(({ parent }) => parent === null)
  reply.array(commands.length)
  for (const entry of commands) writeInfo(reply, entry)
})

export const replyInfo = constantReply(writeInfo)

function writeInfo(reply: ReplyWriter, entry: CommandEntry): void {
  const { definition } = entry
  const specs = definition.keys ?? []
  const range = keyRange(specs)
  reply.array(10)
  reply.bulkText(entry.name)
  reply.integer(entry.arity)
  replyFlags(
    reply,
    SHOWN.filter(flag => (entry.flags & flagBit[flag]) !== 0),
  )
  reply.integer(range.first)
  reply.integer(range.last)
  reply.integer(range.step)
  replyFlags(reply, categories(definition))
  const tips = definition.tips ?? []
  reply.set(tips.length)
  for (const tip of tips) reply.bulkText(tip)
  reply.set(specs.length)
  for (const spec of specs) replyKeySpec(reply, spec)
  const subcommands = entry.subcommands
  // An inconsistency of Redis: without subcommands it is an empty set, otherwise an array.
  if (subcommands === null) reply.set(0)
  else reply.array(subcommands.size)
  for (const sub of subcommands?.values() ?? []) writeInfo(reply, sub)
}

/** A set of simple strings. */
export function replyFlags(reply: ReplyWriter, flags: readonly string[]): void {
  reply.set(flags.length)
  for (const flag of flags) reply.status(flag)
}

/** Flags of key specifications in Redis's order. */
function replyKeySpec(reply: ReplyWriter, { notes, flags, begin, find }: KeySpec): void {
  reply.map(notes === undefined ? 3 : 4)
  if (notes !== undefined) {
    reply.bulkText('notes')
    reply.bulkText(notes)
  }
  reply.bulkText('flags')
  replyFlags(reply, keyFlags(keyBits(flags)))
  reply.bulkText('begin_search')
  if (begin === 'unknown') replyRule(reply, 'unknown', [])
  else if ('index' in begin) replyRule(reply, 'index', [['index', begin.index]])
  else
    replyRule(reply, 'keyword', [
      ['keyword', begin.keyword],
      ['startfrom', begin.startFrom],
    ])
  reply.bulkText('find_keys')
  if (find === 'unknown') replyRule(reply, 'unknown', [])
  else if ('last' in find) {
    replyRule(reply, 'range', [
      ['lastkey', find.last],
      ['keystep', find.step],
      ['limit', find.limit],
    ])
  } else {
    replyRule(reply, 'keynum', [
      ['keynumidx', find.countAt],
      ['firstkey', find.firstAt],
      ['keystep', find.step],
    ])
  }
}

function replyRule(reply: ReplyWriter, type: string, spec: [name: string, value: string | number][]): void {
  reply.map(2)
  reply.bulkText('type')
  reply.bulkText(type)
  reply.bulkText('spec')
  reply.map(spec.length)
  for (const [name, value] of spec) {
    reply.bulkText(name)
    if (typeof value === 'number') reply.integer(value)
    else reply.bulkText(value)
  }
}
