/** A caller's key patterns travel with its request, because users may differ from node to node. */
import { selectorsOf } from '../../../shared/acl/reach.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Server } from '../../engine/server.ts'
import { SearchError } from '../error.ts'
import type { KeyRules } from './protocol.ts'

/** Of the selectors that allow the running request. */
export function keyRulesOf(ctx: ServerContext, args: Args): KeyRules {
  const rules = selectorsOf(ctx, args, 0)?.map(selector => selector.describeKeys(true))
  return rules === undefined || rules.includes('~*') ? null : rules
}

/** Null for all keys. */
export function keyTestOf(
  { host }: Server,
  rules: KeyRules,
  to: 'read' | 'write',
): ((key: Uint8Array) => boolean) | null {
  if (rules === null) return null
  const selectors = rules.map(each => {
    const user = host.users.draft('', each.split(' '), undefined)
    if (typeof user === 'string') throw new SearchError(`ERR ${user}`)
    return user.selectors[0]
  })
  return key => selectors.some(selector => selector.allowsKeyTo(key, to))
}
