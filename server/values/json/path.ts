/**
 * Parses paths. One that begins with `$` stands for all its matches; a legacy path, such as `.a[0]` or `a`,
 * for one. The grammar is that of Redis 8.10, not RFC 9535: names without quotes may hold some punctuation.
 *
 * This file and `paths/` are loaded at the first use, so commands reach them through their node.
 */
import { JsonError, PATH_BYTES_MAX } from './limits.ts'
import { BasicParser } from './paths/basic-parser.ts'
import { ExpressionParser, type Term } from './paths/expression-parser.ts'
import { arrayOf, itemOf } from './paths/operands.ts'
import { scopeOf } from './paths/scope.ts'
import { ROOT, type Step } from './select.ts'
import type { JsonText } from './text.ts'

export interface Path {
  /** As it was given, in Latin-1. */
  readonly source: string
  readonly isLegacy: boolean
  /** None for the root. */
  readonly steps: readonly Step[]
  /** For a projection, such as `$.a + 1`: makes the array of its results. Matches of `steps` come first. */
  readonly project: ((document: JsonText) => JsonText) | null
  /** What the path means by the rules of 0.3.0, if that may be something else. */
  readonly loggedSteps: readonly Step[] | null
  /** Whether an older replica would refuse it. */
  readonly isNew: boolean
  /** Finds what a write can log instead of the path. */
  readonly scopeOf: typeof scopeOf
}

const ROOTED = /^\$($|[.[])/
const EXPRESSION = /^(([-+] *)?(\(|\$($|[.[~]))|[a-z_]\w* *\()/i
/** The steps of a projection. */
const NOWHERE: readonly Step[] = [{ descends: false, selectors: [] }]

/** The paths that were used last, which applications repeat. */
const known = new Map<string, Path>()
const KNOWN = { paths: 256, bytes: 256 }

/** @throws JsonError */
export function parsePath(source: string, mayProject = false): Path {
  let path = known.get(source)
  if (path === undefined) {
    if (source.length > PATH_BYTES_MAX)
      throw new JsonError(`ERR a path may have at most ${PATH_BYTES_MAX} bytes`)
    path = parse(source)
    if (known.size === KNOWN.paths) known.clear()
    if (source.length <= KNOWN.bytes) known.set(source, path)
  }
  if (path.steps === NOWHERE && !mayProject)
    throw new JsonError(
      'ERR a projection computes its values, so only JSON.GET, JSON.MGET and JSON.RESP take it',
    )
  return path
}

function parse(source: string): Path {
  const basic = tried(basicPath, source)
  if (basic === null) return extendedPath(source)
  // `-$.a` is both a projection and the legacy path through a member `-$`.
  const isBoth = basic.isLegacy && EXPRESSION.test(source)
  return isBoth ? { ...basic, project: tried(extendedPath, source)?.project ?? null } : basic
}

function tried(read: (source: string) => Path, source: string): Path | null {
  try {
    return read(source)
  } catch (error) {
    if (error instanceof JsonError) return null
    throw error
  }
}

function basicPath(source: string): Path {
  const isLegacy = !ROOTED.test(source)
  const text = isLegacy ? rooted(source) : source
  const parser = new BasicParser(text, 0)
  const basic = parser.whole()
  const steps = parser.mayDiffer ? (tried(extendedPath, text)?.steps ?? basic) : basic
  const loggedSteps = steps === basic ? null : basic
  return { source, isLegacy, steps, project: null, loggedSteps, isNew: parser.hasNegation, scopeOf }
}

function extendedPath(source: string): Path {
  const isLegacy = !EXPRESSION.test(source)
  const text = isLegacy ? rooted(source) : source
  const parsed = new ExpressionParser(text, source.length - text.length).whole()
  const steps = Array.isArray(parsed) ? parsed : NOWHERE
  const project = Array.isArray(parsed) ? null : (document: JsonText) => resultsOf(parsed, document)
  return { source, isLegacy, steps, project, loggedSteps: null, isNew: true, scopeOf }
}

function rooted(legacy: string): string {
  return legacy === '.' ? '$' : /^[.[]/.test(legacy) ? `$${legacy}` : `$.${legacy}`
}

function resultsOf(term: Term, document: JsonText): JsonText {
  const result = term(document, ROOT, ROOT)
  if (result?.is === 'list') return arrayOf(document, result.items)
  const item = itemOf(document, result)
  return arrayOf(document, item === undefined ? [] : [item])
}
