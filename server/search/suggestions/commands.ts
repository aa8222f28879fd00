/** FT.SUG*. Their keys are sorted sets, and the log gets ZADD and ZREM, which every replica knows. */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { LP_EMPTY } from '../../values/packed/listpack.ts'
import { headOf, memberOf, type Suggestion, suggestionOf } from '../../values/sorted-set/suggestion.ts'
import { type } from '../../values/type-numbers.ts'
import { SearchError } from '../error.ts'
import { isReplayed } from '../stored.ts'
import { decoded } from '../text/unicode.ts'
import { NO_VALUE, textsOf, Words } from '../words.ts'
import { completions, memberAt, rankOf } from './completions.ts'

/** In characters, as in Redis. */
const TEXT_MAX = 255
const PREFIX_MAX = 99
/** TRIM leaves out what scores this many times less than the best. */
const TRIM_RATIO = 10

/** Opens the key in `values.zsets`; false if there is none. @throws SearchError */
function open({ db, values: { zsets } }: ServerContext, ref: number): boolean {
  if (ref === 0) return false
  if (db.records.type(ref) !== type.zset) throw new SearchError(errors.wrongType)
  zsets.open(db)
  for (const rank of [0, zsets.length() - 1])
    if (suggestionOf(memberAt(zsets, rank)) === null || zsets.score !== 0)
      throw new SearchError(errors.wrongType)
  return true
}

/** As in Redis, it ends at a NUL. */
function textOf(args: Args): string {
  return args.text(2).split('\0', 1)[0]!
}

function find({ values: { zsets } }: ServerContext, text: string): string | null {
  if (decoded(text).length > TEXT_MAX) return null
  const head = headOf(text)
  const member = memberAt(zsets, rankOf(zsets, head))
  return member.startsWith(head) ? member : null
}

function remove(ctx: ServerContext, args: Args, member: string): void {
  const { zsets } = ctx.values
  zsets.find(latin1Bytes(member), 0, member.length)
  zsets.remove()
  ctx.logAs('ZREM')?.arg(args, 1).text(member)
}

function readAddition(args: Args): Pick<Suggestion, 'weight' | 'payload'> & { increments: boolean } {
  const words = new Words(textsOf(args, 4))
  const addition = { weight: Math.fround(args.double(3)), payload: '', increments: false }
  while (!words.done) {
    if (words.take('INCR')) addition.increments = true
    else if (!words.take('PAYLOAD')) throw words.unknown()
    else if (words.done) throw new SearchError(`Invalid payload: ${NO_VALUE}`)
    else addition.payload = words.text()
  }
  if (Number.isNaN(addition.weight)) throw new SearchError('ERR invalid score')
  return addition
}

export function addSuggestion(ctx: ServerContext, args: Args): void {
  const {
    db,
    reply,
    values: { zsets },
  } = ctx
  const { weight, payload, increments } = readAddition(args)
  const text = textOf(args)
  const ref = ctx.write(args, 1, type.zset)
  if (ref === -1) return
  const count = open(ctx, ref) ? zsets.length() : 0
  const isTooLong = decoded(text).length > TEXT_MAX
  // Redis passes over it in silence, and replicates the command.
  if (isTooLong && !isReplayed(ctx.server))
    throw new SearchError(`ERR A suggestion may have at most ${TEXT_MAX} characters`)
  if (isTooLong || text === '' || weight === 0) return reply.integer(count)
  const replaced = count === 0 ? null : find(ctx, text)
  const old = suggestionOf(replaced ?? '') ?? { weight: 0, age: count, payload }
  const member = memberOf({
    text,
    weight: increments ? Math.fround(old.weight + weight) || 0 : weight,
    age: old.age,
    payload: payload || old.payload,
  })
  if (count === 0) {
    db.create(type.zset, LP_EMPTY, -1)
    zsets.create(db, 1, member.length)
  }
  if (zsets.add(latin1Bytes(member), 0, member.length, 0)) {
    // In this order a replica's key is never empty, which would end its expiry.
    ctx.logAs('ZADD')?.arg(args, 1).text('0').text(member)
    if (replaced !== null) remove(ctx, args, replaced)
    ctx.changedSilently(args, 1)
  }
  reply.integer(count + Number(replaced === null))
}

export function deleteSuggestion(ctx: ServerContext, args: Args): void {
  const ref = ctx.write(args, 1, type.zset)
  if (ref === -1) return
  const member = open(ctx, ref) ? find(ctx, textOf(args)) : null
  if (member === null) return ctx.reply.integer(0)
  const isLast = ctx.values.zsets.length() === 1
  remove(ctx, args, member)
  if (isLast) ctx.db.remove()
  ctx.changedSilently(args, 1)
  ctx.reply.integer(1)
}

export function countSuggestions(ctx: ServerContext, args: Args): void {
  ctx.reply.integer(open(ctx, ctx.db.read(args, 1)) ? ctx.values.zsets.length() : 0)
}

export function suggest(ctx: ServerContext, args: Args): void {
  const { db, reply, values } = ctx
  const prefix = textOf(args)
  if (decoded(prefix).length > PREFIX_MAX) throw new SearchError('Invalid query')
  const words = new Words(textsOf(args, 3))
  const flags = new Set<string>()
  let most = 5
  while (!words.done) {
    if (words.take('MAX')) most = words.count(1)
    else if (/^(FUZZY|WITHSCORES|WITHPAYLOADS|TRIM|OPTIMIZE)$/.test(words.peek())) flags.add(words.keyword())
    else throw new SearchError(`Unrecognized argument: ${words.text().slice(0, 128)}`)
  }
  const best = open(ctx, db.read(args, 1))
    ? completions(values.zsets, prefix, Number(flags.has('FUZZY')), most)
    : []
  const shown = flags.has('TRIM')
    ? best.filter(({ score }, n) => n === 0 || score >= best[0]!.score / TRIM_RATIO)
    : best
  reply.array(shown.length * (1 + Number(flags.has('WITHSCORES')) + Number(flags.has('WITHPAYLOADS'))))
  for (const {
    suggestion: { text, payload },
    score,
  } of shown) {
    reply.bulkText(text)
    if (flags.has('WITHSCORES')) reply.double(score)
    if (!flags.has('WITHPAYLOADS')) continue
    if (payload === '') reply.null()
    else reply.bulkText(payload)
  }
}
