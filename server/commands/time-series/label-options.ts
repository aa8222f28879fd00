/** The arguments that choose series by their labels, and the labels that a reply shows. */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Matcher } from '../../keyspace/label-index.ts'
import { refusal } from '../../values/time-series/limits.ts'
import { find } from './series-command.ts'

const SELECTED_MAX = 50
/** These end the names after SELECTED_LABELS. */
const OPTION =
  /^(WITHLABELS|AGGREGATION|LIMIT|GROUPBY|REDUCE|FILTER|FILTER_BY_VALUE|FILTER_BY_TS|COUNT|EXCLUDEEMPTY)$/

/** The matchers in the arguments from `from` to before `to`. */
export function readMatchers(args: Args, from: number, to: number): Matcher[] {
  const matchers: Matcher[] = []
  for (let i = from; i < to; i++) matchers.push(parseMatcher(args.text(i)))
  if (matchers.some(({ values, isNegated }) => values !== null && !isNegated)) return matchers
  throw refusal('please provide at least one matcher')
}

/** `a=x`, `a=(x,y)` and `a=` (it has no such label); and each with `!=` for the opposite. */
function parseMatcher(text: string): Matcher {
  const equals = text.indexOf('=')
  const isUnequal = text[equals - 1] === '!'
  const name = text.slice(0, isUnequal ? equals - 1 : equals)
  const rest = text.slice(equals + 1)
  const isList = rest.startsWith('(')
  const values = !isList ? [rest] : rest === '()' ? [] : rest.slice(1, -1).split(',')
  if (equals < 0 || name === '' || (isList && (!rest.endsWith(')') || values.includes(''))))
    throw refusal('failed parsing labels')
  return rest === '' ? { name, values: null, isNegated: !isUnequal } : { name, values, isNegated: isUnequal }
}

/** All labels, or those of some names. */
export type Shown = 'all' | readonly string[]

export function readShown(args: Args, from: number): Shown {
  const isAll = find(args, 'WITHLABELS', from) >= 0
  const at = find(args, 'SELECTED_LABELS', from)
  if (at < 0) return isAll ? 'all' : []
  if (isAll) throw refusal('cannot accept WITHLABELS and SELECT_LABELS together')
  const names: string[] = []
  for (let i = at + 1; i < args.argc && !OPTION.test(args.keyword(i)); i++)
    if (names.push(args.text(i)) > SELECTED_MAX) throw refusal('reached max size for SELECT_LABELS')
  if (names.length === 0) throw refusal('SELECT_LABELS should have at least 1 parameter')
  return names
}

/**
 * Names and values in turn; null for a selected label that is missing. As in Redis, its case does not count.
 */
export function shownLabels(
  shown: Shown,
  owner: { readonly labels: readonly string[] },
): readonly (string | null)[] {
  if (shown.length === 0) return shown as readonly string[]
  const { labels } = owner
  if (shown === 'all') return labels
  return shown.flatMap(name => {
    const wanted = lowerCase(name)
    const at = labels.findIndex((text, i) => i % 2 === 0 && lowerCase(text) === wanted)
    return at < 0 ? [name, null] : labels.slice(at, at + 2)
  })
}
