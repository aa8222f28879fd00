/**
 * For a command with a large reply: what a reader of the log can run, just before that command's change, to
 * get the same values (log/recipe.ts). A command that is not here has its reply logged, or waited for.
 */
import { latin1 } from '../../../shared/bytes/text.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { isPast } from '../../keyspace/expiry/field-expiry.ts'
import { type Expected, elementsOf, type Likeness, VALUE_MIN } from '../../log/recipe.ts'
import type { ServerContext } from '../context.ts'

export interface Source extends Expected {
  /** A read; none for the command as it is logged. */
  readonly words: readonly string[]
}

type Finder = (args: Args, reply: Uint8Array, ctx: ServerContext) => Source[]

function wordsOf(args: Args, from = 0, to = args.argc): string[] {
  const words: string[] = []
  for (let i = from; i < to; i++) words.push(args.text(i))
  return words
}

function textOf(bulk: Uint8Array): string {
  const at = bulk.indexOf(10) + 1
  return latin1(bulk, at, bulk.length - at - 2)
}

const again =
  (likeness: Likeness): Finder =>
  (args, value) =>
    args.extent() + VALUE_MIN < value.length ? [{ words: wordsOf(args), value, likeness }] : []

/** A script may have used the order. */
const unordered =
  (likeness: Likeness): Finder =>
  (args, value, ctx) =>
    again(ctx.inScript ? 'strings' : likeness)(args, value, ctx)

/** A reader of the log also sees the fields that have expired, and are not deleted yet. */
const wholeHash: Finder = (args, value, ctx) => {
  const hidesFields = isPast(ctx.server.keyspace.state, ctx.values.hashes.nextExpiry())
  return (hidesFields ? again('strings') : unordered('pairs'))(args, value, ctx)
}

const wholeSet: Finder = (args, value, ctx) => {
  // An empty reply may come from no set at all.
  const hidesMembers =
    value.length > VALUE_MIN && isPast(ctx.server.keyspace.state, ctx.values.sets.nextExpiry())
  return (hidesMembers ? again('strings') : unordered('members'))(args, value, ctx)
}

const oldString: Finder = (args, value) => [{ words: ['GET', args.text(1)], value, likeness: 'exact' }]

/** Options are taken for fields too, which only adds to the yield. */
const oldFields: Finder = (args, value) => [
  { words: ['HMGET', args.text(1), ...new Set(wordsOf(args, 4))], value, likeness: 'strings' },
]

const popped =
  (likeness: Likeness, isAfterKey = false): Finder =>
  (_args, reply, { dirty }) =>
    dirty > 0 ? [{ words: [], value: isAfterKey ? elementsOf(reply)[1]! : reply, likeness }] : []

function streamEntries(key: string, list: Uint8Array, areAdjacent: boolean): Source[] {
  const entries = elementsOf(list, areAdjacent ? 0 : 2 * VALUE_MIN)
  const idOf = (entry: Uint8Array): string => textOf(elementsOf(entry)[0]!)
  const range = (first: Uint8Array, last: Uint8Array, value: Uint8Array): Source => ({
    words: ['XRANGE', key, idOf(first), idOf(last)],
    value,
    likeness: 'exact',
  })
  if (areAdjacent && entries.length > 0) return [range(entries[0]!, entries.at(-1)!, list)]
  return entries.map(entry => range(entry, entry, elementsOf(entry)[1]!))
}

const groupRead: Finder = (args, reply, ctx) => {
  const words = wordsOf(args, 1)
  const streams = words.length - 1 - words.findLastIndex(word => word !== '>')
  const options = words.findIndex(word => /^streams$/i.test(word))
  const areNew = options === words.length - 1 - 2 * streams && !words.some(word => /^claim$/i.test(word))
  const pairs = ctx.reply.resp3 ? elementsOf(reply) : elementsOf(reply).flatMap(pair => elementsOf(pair))
  return pairs.flatMap((list, i) => (i % 2 === 0 ? [] : streamEntries(textOf(pairs[i - 1]!), list, areNew)))
}

const FINDERS: [names: string, Finder][] = [
  ['get getrange substr mget hget hmget lindex lrange xrange xrevrange xread', again('exact')],
  ['zrange zrangebyscore zrevrange zrevrangebyscore', again('exact')],
  ['json.get json.mget arget armget argetrange ts.range ts.revrange', again('exact')],
  ['ts.nrange ts.nrevrange ts.read', again('exact')],
  ['hgetall', wholeHash],
  ['smembers', wholeSet],
  // A client may pair their elements.
  ['hkeys hvals', again('strings')],
  ['getex getdel getset set', oldString],
  ['hgetex hgetdel', oldFields],
  ['lpop rpop lmove blmove rpoplpush brpoplpush zpopmin zpopmax', popped('exact')],
  ['blpop brpop lmpop blmpop bzpopmin bzpopmax', popped('exact', true)],
  ['zmpop bzmpop', popped('strings', true)],
  ['xreadgroup', groupRead],
  ['xclaim', (args, reply) => streamEntries(args.text(1), reply, false)],
  ['xautoclaim', (args, reply) => streamEntries(args.text(1), elementsOf(reply)[1]!, false)],
]

/** By the names of commands. A finder is called after its command has run without an error. */
export const SOURCES: ReadonlyMap<string, Finder> = new Map(
  FINDERS.flatMap(([names, finder]) => names.split(' ').map(name => [name, finder] as const)),
)
