/**
 * What a confined user may do with an index follows from the keys that its prefixes cover. The user may
 * query it if it may read some of them, create it if it may read all, and change it or its aliases if it may
 * also write all. A dictionary covers no keys, so its name is checked as if it were one.
 *
 * The check comes before everything else, because a replica of a cluster passes changes on under its own
 * login.
 */
import { selectorsOf } from '../../../shared/acl/reach.ts'
import type { Selector } from '../../../shared/acl/selector.ts'
import type { Command } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { changesDefinitions } from '../../search/cluster/local-search.ts'
import { quoted, SearchError } from '../../search/error.ts'
import { isReplayed } from '../../search/stored.ts'
import { checkRequestSize, textsOf } from '../../search/words.ts'
import type { NodeContext } from '../../subsystems.ts'

type Need = 'query' | 'create' | 'change'

const NEEDS: Readonly<Record<Need, string>> = {
  query: 'read some of the keys',
  create: 'read all keys',
  change: 'read and write all keys',
}

/** The arguments that name an index or an alias. */
function indexArguments(name: string): number[] {
  if (/^FT\.(SUG|CONFIG|_LIST)|DICT/.test(name)) return []
  if (name === 'FT.CURSOR') return [2]
  return /ALIAS(ADD|UPDATE)/.test(name) ? [1, 2] : [1]
}

export function withRights(command: Command<NodeContext>, name: string = command.name): Command<NodeContext> {
  const { run, subcommands } = command
  if (subcommands !== undefined)
    return { ...command, subcommands: subcommands.map(each => withRights(each, name)) }
  const changes = changesDefinitions(command)
  return {
    ...command,
    run(ctx, args) {
      const selectors = isReplayed(ctx.server) ? null : selectorsOf(ctx, args, 0)
      if (selectors === null) return run!(ctx, args)
      ctx.node.search.attempt(ctx, () => {
        checkRequestSize(args)
        checkRequest(ctx, args, selectors, name, changes)
        run!(ctx, args)
      })
    },
  }
}

function checkRequest(
  ctx: NodeContext,
  args: Args,
  selectors: Selector[],
  name: string,
  changes: boolean,
): void {
  const { catalog } = ctx.node.search
  // Its copy of the definitions may be behind, and so may lack the index that the primary would change.
  if (
    changes &&
    ctx.server.keyspace.state.isReplica &&
    !selectors.some(each => each.allowsAllKeysWith('', 'write'))
  )
    throw new SearchError('READONLY A user with key patterns can change indexes only at a primary')
  for (const at of indexArguments(name).filter(each => each < args.argc))
    checkIndex(selectors, args.text(at), catalog.prefixesOf(args.text(at)), changes ? 'change' : 'query')
  if (name.includes('CREATE'))
    checkIndex(selectors, args.text(1), catalog.prefixesIn(textsOf(args, 2)), 'create')
  if (name.includes('DICT')) checkDictionary(selectors, args, 1, changes ? 'write' : 'read')
  if (name !== 'FT.SPELLCHECK') return
  for (let at = 5; at < args.argc; at++)
    if (args.is(at - 2, 'TERMS')) checkDictionary(selectors, args, at, 'read')
}

/** Tests the names in a list of indexes: a user sees those that it may query. */
export function visibleIndexes(ctx: NodeContext, args: Args): (index: string) => boolean {
  const selectors = selectorsOf(ctx, args, 0)
  return index =>
    selectors === null || allows(selectors, ctx.node.search.catalog.prefixesOf(index) ?? [''], 'query')
}

/** For a command that changes an index only in some cases. @throws SearchError */
export function checkChange(ctx: NodeContext, args: Args, index: string): void {
  const selectors = isReplayed(ctx.server) ? null : selectorsOf(ctx, args, 0)
  if (selectors !== null) checkIndex(selectors, index, ctx.node.search.catalog.prefixesOf(index), 'change')
}

function allows(selectors: Selector[], prefixes: readonly string[], need: Need): boolean {
  if (need === 'query') return prefixes.some(prefix => selectors.some(each => each.mayReadKeysWith(prefix)))
  const covers = (prefix: string, to: 'read' | 'write'): boolean =>
    selectors.some(each => each.allowsAllKeysWith(prefix, to))
  return prefixes.every(prefix => covers(prefix, 'read') && (need === 'create' || covers(prefix, 'write')))
}

/** Without `prefixes` there is no such index, which the command itself reports. */
function checkIndex(
  selectors: Selector[],
  index: string,
  prefixes: readonly string[] | null,
  need: Need,
): void {
  if (prefixes !== null && !allows(selectors, prefixes, need))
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
