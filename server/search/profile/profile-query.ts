/** FT.PROFILE: runs another query with a profile on each shard, and one on the node that merges them. */
import { Args } from '../../../shared/resp/args.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { alone, type Gather, type ParseQuery } from '../cluster/shard-query.ts'
import { SearchError } from '../error.ts'
import type { Answer } from '../steps.ts'
import type { Visibility } from '../visibility.ts'
import { textsOf, Words } from '../words.ts'
import type { Figures } from './clause-counts.ts'
import { CLAUSES, Profile } from './profile.ts'

/** `kinds` has the commands that can be profiled, without their `FT.`. */
export function profileQuery(kinds: Readonly<Record<string, ParseQuery>>): ParseQuery {
  return (search, index, args, dialect) => {
    const words = new Words(textsOf(args, 2))
    const kind = words.oneOf(Object.keys(kinds))
    const first = words.take('LIMITED') ? 5 : 4
    if (!words.take('QUERY') || words.done) throw new SearchError('FT.PROFILE needs QUERY, and then a query')
    const { clock } = search.aggregations
    const startUs = clock.monotonicUs()
    const inner = kinds[kind]!(
      search,
      index,
      Args.ofList([kind, index.name, ...textsOf(args, first)]),
      dialect,
    )
    const parsingUs = clock.monotonicUs() - startUs
    if (inner.hasCursor) throw new SearchError('FT.PROFILE does not support cursor')
    const answerOf =
      (results: Answer, shards: readonly string[], Coordinator: Figures, visibility: Visibility): Answer =>
      reply => {
        if (kind !== 'HYBRID') writeHead(reply)
        results(reply)
        if (reply.resp3) reply.status('Profile')
        writeFigures(reply, { Shards: shards.map(json => figuresIn(json, visibility)), Coordinator })
      }

    return {
      timeoutMs: inner.timeoutMs,
      warnings: inner.warnings,

      *find(visibility, run, count) {
        const profile = new Profile(clock, parsingUs)
        const found = yield* inner.find(visibility, { ...run, profile }, count)
        return { ...found, profiles: [JSON.stringify(profile.figures())] }
      },

      *answer(gather, caller) {
        const profile = new Profile(clock, parsingUs)
        let shards: readonly string[] = []
        const profiled: Gather = function* (run) {
          const found = yield* gather(run)
          run.profile = profile
          shards = found.profiles!
          return found
        }
        return answerOf(yield* inner.answer(profiled, caller), shards, profile.figures(), caller.visibility)
      },

      *locally(caller) {
        if (inner.locally === undefined) return yield* alone(this, caller)
        const profile = new Profile(clock, parsingUs)
        const results = yield* inner.locally(caller, profile)
        return answerOf(results, [JSON.stringify(profile.figures())], {}, caller.visibility)
      },
    }
  }
}

/** The counts of clauses would tell which words and numbers are in keys that the user may not read. */
function figuresIn(json: string, { isRestricted }: Visibility): Figures {
  return JSON.parse(json, (name, value) => (isRestricted && name === CLAUSES ? undefined : value))
}

function writeHead(reply: ReplyWriter): void {
  if (!reply.resp3) return reply.array(2)
  reply.map(2)
  reply.status('Results')
}

/** Times are doubles, and other numbers integers. */
function writeFigures(reply: ReplyWriter, figures: Figures, isTime = false): void {
  if (typeof figures === 'string') reply.bulkText(figures)
  else if (typeof figures === 'number') reply[isTime ? 'double' : 'integer'](figures)
  else if (Array.isArray(figures)) {
    reply.array(figures.length)
    for (const each of figures) writeFigures(reply, each)
  } else {
    reply.map(Object.keys(figures).length)
    for (const [name, each] of Object.entries(figures)) {
      reply.status(name)
      writeFigures(reply, each, /time$/i.test(name))
    }
  }
}
