/** ARGREP: reads the predicates, and begins the search. */
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'
import { ExpressionError } from '../../values/array/expressions.ts'
import { Position } from '../../values/array/position.ts'
import { Contains, MatchesExpression, MatchesGlob, type Predicate } from '../../values/array/predicates.ts'
import { Matches, type Query } from './matches.ts'
import { readArray, readIndex, readLimit } from './open-array.ts'
import { survey } from './survey.ts'

const PREDICATES_MAX = 250
const EXPRESSION_BYTES_MAX = 2048
const PREDICATES = ['EXACT', 'MATCH', 'GLOB', 'RE']
const PLUS = 0x2b
const MINUS = 0x2d

export function replyMatches(ctx: NodeContext, args: Args): void {
  const from = new Position()
  const to = new Position()
  if (!readBound(ctx, args, 2, from) || !readBound(ctx, args, 3, to)) return
  const query = readQuery(ctx, args)
  if (query === null) return
  const arrays = readArray(ctx, args)
  if (arrays === undefined) return
  if (arrays === null) return ctx.reply.array(0)
  if (isSign(args, 2, PLUS)) arrays.readLength(from).add(-1)
  if (isSign(args, 3, PLUS)) arrays.readLength(to).add(-1)
  survey(ctx, from, to, new Matches(query))
}

function isSign(args: Args, i: number, sign: number): boolean {
  return args.len[i] === 1 && args.buf[args.off[i]!] === sign
}

/** An index, or `-` or `+`, which leave `into` as it is; false after an error reply. */
function readBound(ctx: NodeContext, args: Args, i: number, into: Position): boolean {
  return isSign(args, i, MINUS) || isSign(args, i, PLUS) || readIndex(ctx, args, i, into)
}

/** Null after an error reply. */
function readQuery(ctx: NodeContext, args: Args): Query | null {
  const refuse = (error: string): null => {
    ctx.reply.error(error)
    return null
  }
  /** The arguments that name a predicate. */
  const named: number[] = []
  let [needsAll, withValues, ignoresCase, limit] = [false, false, false, Infinity]
  for (let i = 4; i < args.argc; i++) {
    const hasValue = i + 1 < args.argc
    if (hasValue && PREDICATES.some(name => args.is(i, name))) {
      if (named.length === PREDICATES_MAX)
        return refuse(`ERR too many predicates, maximum is ${PREDICATES_MAX}`)
      if (args.is(i, 'RE') && args.len[i + 1]! > EXPRESSION_BYTES_MAX)
        return refuse(`ERR regular expression is too long, maximum is ${EXPRESSION_BYTES_MAX} bytes`)
      named.push(i++)
    } else if (hasValue && args.is(i, 'LIMIT')) {
      limit = readLimit(ctx, args, ++i)
      if (Number.isNaN(limit)) return null
    } else if (args.is(i, 'AND') || args.is(i, 'OR')) needsAll = args.is(i, 'AND')
    else if (args.is(i, 'WITHVALUES')) withValues = true
    else if (args.is(i, 'NOCASE')) ignoresCase = true
    else return refuse(errors.syntax)
  }
  if (named.length === 0) return refuse(errors.syntax)
  try {
    return { predicates: predicatesOf(ctx, args, named, ignoresCase, needsAll), needsAll, withValues, limit }
  } catch (error) {
    if (error instanceof ExpressionError) return refuse(error.message)
    throw error
  }
}

/** The regular expressions come last, because they cost most. */
function predicatesOf(
  { node }: NodeContext,
  args: Args,
  named: readonly number[],
  ignoresCase: boolean,
  needsAll: boolean,
): Predicate[] {
  const predicates: Predicate[] = []
  const patterns: string[] = []
  for (const i of named) {
    if (args.is(i, 'RE')) patterns.push(args.text(i + 1))
    else if (args.is(i, 'GLOB')) predicates.push(new MatchesGlob(args.bytes(i + 1), ignoresCase))
    else predicates.push(new Contains(args.bytes(i + 1), ignoresCase, args.is(i, 'EXACT')))
  }
  for (const expression of node.expressions.compile(patterns, ignoresCase, needsAll))
    predicates.push(new MatchesExpression(expression))
  return predicates
}
