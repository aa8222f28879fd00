/**
 * Finds the values that a write changes, and decides how it is logged.
 *
 * Clients, streams and files get the rules of Redis. Only an append only file or a backup that may be from
 * release 0.3.0 has that release's rules (persistence/path-rules.ts). A replica of 0.7.0 applies those to its
 * stream, so a client's write is logged as it came only if both rules match the same values.
 */
import type { Client } from '../../../shared/client/client.ts'
import { hasOldPaths } from '../../persistence/path-rules.ts'
import type { NodeContext } from '../../subsystems.ts'
import { JsonError, workAllowed } from '../../values/json/limits.ts'
import type { Path } from '../../values/json/path.ts'
import { type Match, type Step, select } from '../../values/json/select.ts'
import type { JsonText } from '../../values/json/text.ts'
import { hasLimits } from '../has-limits.ts'

export interface Target {
  readonly steps: readonly Step[]
  readonly matches: Match[]
  /** Null unless the result has to be logged instead of the request. */
  readonly scopeOf: Path['scopeOf'] | null
}

const COMPARISON_SPARE_WORK = 4096

/** Each file gets one warning. */
const warned = new WeakSet<Client>()

export function targetOf(ctx: NodeContext, text: JsonText, path: Path): Target {
  const { client, server } = ctx
  const { loggedSteps } = path
  const isOld = loggedSteps !== null && hasOldPaths(server, client)
  const steps = isOld ? loggedSteps : path.steps
  const before = text.work
  const target = { steps, matches: selectOnce(text, steps), scopeOf: null }
  if (isOld) {
    if (!warned.has(client) && !agrees(text, target, path.steps, workAllowed(text.length))) mayDiffer(ctx)
    return target
  }
  if (!server.replicationLog.active || (loggedSteps !== null && !hasLimits(ctx))) return target
  // The comparison is not charged, so that a request has the same limit with and without a log.
  const allowed = 4 * (before - text.work) + COMPARISON_SPARE_WORK
  const isPortable = !path.isNew && (loggedSteps === null || agrees(text, target, loggedSteps, allowed))
  return isPortable ? target : { ...target, scopeOf: path.scopeOf }
}

/** A write from a file has matched other values than it would in Redis. */
function mayDiffer({ client, server }: NodeContext): void {
  warned.add(client)
  server.logger.warning(
    'A JSON write in a file was applied by the path rules of Holdfast 0.3.0, and Redis would match other ' +
      'values. If Redis wrote that file, load an RDB file instead.',
  )
}

/** A value that the path names twice changes once. */
function selectOnce(text: JsonText, steps: readonly Step[]): Match[] {
  const matches = select(text, steps)
  return matches.length < 2 ? matches : [...new Map(matches.map(match => [match.at, match])).values()]
}

/** Whether the other steps lead to the same places; false if that takes too much work to tell. */
function agrees(
  text: JsonText,
  { steps, matches }: Target,
  other: readonly Step[],
  allowed: number,
): boolean {
  const { work } = text
  text.work = allowed
  try {
    if (!areSame(matches, selectOnce(text, other))) return false
    const mayAdd = matches.length === 0 && isStatic(steps)
    return !mayAdd || areSame(select(text, steps.slice(0, -1)), select(text, other.slice(0, -1)))
  } catch (error) {
    if (error instanceof JsonError) return false
    throw error
  } finally {
    text.work = work
  }
}

function areSame(a: readonly Match[], b: readonly Match[]): boolean {
  return a.length === b.length && a.every(({ at }, n) => at === b[n]!.at)
}

/** Only a path of single names and indexes says where a new value goes. */
export function isStatic(steps: readonly Step[]): boolean {
  return steps.every(
    ({ descends, selectors: [first, second] }) =>
      !descends && second === undefined && (first!.is === 'name' || first!.is === 'index'),
  )
}
