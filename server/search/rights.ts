/**
 * What a confined user may do with an index follows from the keys that its prefixes cover. The user may
 * query it if it may read some of them, create it if it may read all, and change it or its aliases if it may
 * also write all. A temporary index deletes its documents, so to create one the user must write all too.
 * A dictionary covers no keys, so its name is checked as if it were one.
 */
import type { Selector } from '../../shared/acl/selector.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { ServerContext } from '../engine/context.ts'
import type { Catalog } from './catalog.ts'
import { quoted, SearchError } from './error.ts'
import { parseDefinition } from './schema/parse-definition.ts'
import { textsOf } from './words.ts'

type Need = 'query' | 'create' | 'create and expire' | 'change'

const NEEDS: Readonly<Record<Need, string>> = {
  query: 'read some of the keys',
  create: 'read all keys',
  'create and expire': 'read and write all keys',
  change: 'read and write all keys',
}

/** The arguments that name an index or an alias. */
function indexArguments(name: string): number[] {
  if (/^FT\.(SUG|CONFIG|_LIST)|DICT/.test(name)) return []
  if (name === 'FT.CURSOR') return [2]
  return /ALIAS(ADD|UPDATE)/.test(name) ? [1, 2] : [1]
}

/** @throws SearchError */
export function checkRights(
  { server }: ServerContext,
  catalog: Catalog,
  args: Args,
  selectors: Selector[],
  name: string,
  changes: boolean,
): void {
  // Its copy of the definitions may be behind, and so may lack the index that the primary would change.
  if (
    changes &&
    server.keyspace.state.isReplica &&
    !selectors.some(each => each.allowsAllKeysWith('', 'write'))
  )
    throw new SearchError('READONLY A user with key patterns can change indexes only at a primary')
  for (const at of indexArguments(name).filter(each => each < args.argc))
    checkIndex(selectors, args.text(at), catalog.prefixesOf(args.text(at)), changes ? 'change' : 'query')
  if (name.includes('CREATE')) {
    const { prefixes, lifetime } = parseDefinition([textsOf(args, 2)])
    checkIndex(selectors, args.text(1), prefixes, lifetime === null ? 'create' : 'create and expire')
  }
  if (name.includes('DICT')) checkDictionary(selectors, args, 1, changes ? 'write' : 'read')
  if (name !== 'FT.SPELLCHECK') return
  for (let at = 5; at < args.argc; at++)
    if (args.is(at - 2, 'TERMS')) checkDictionary(selectors, args, at, 'read')
}

export function allowsIndex(selectors: Selector[], prefixes: readonly string[], need: Need): boolean {
  if (need === 'query') return prefixes.some(prefix => selectors.some(each => each.mayReadKeysWith(prefix)))
  const covers = (prefix: string, to: 'read' | 'write'): boolean =>
    selectors.some(each => each.allowsAllKeysWith(prefix, to))
  return prefixes.every(prefix => covers(prefix, 'read') && (need === 'create' || covers(prefix, 'write')))
}

/** Without `prefixes` there is no such index, which the command itself reports. */
export function checkIndex(
  selectors: Selector[],
  index: string,
  prefixes: readonly string[] | null,
  need: Need,
): void {
  if (prefixes !== null && !allowsIndex(selectors, prefixes, need))
    throw new SearchError(
      `NOPERM To ${need} the index ${quoted(index)} takes the right to ${NEEDS[need]} with its prefixes`,
    )
}

function checkDictionary(selectors: Selector[], args: Args, at: number, to: 'read' | 'write'): void {
  if (!selectors.some(each => each.allowsKeyTo(args.view(at), to)))
    throw new SearchError(
      `NOPERM The dictionary ${quoted(args.text(at))} needs the right to ${to} a key of that name`,
    )
}
