/**
 * The options of SORT and SORT_RO, parsed from left to right; if an option is repeated, the last one counts,
 * except for GET.
 */

import { clientState } from '../../../shared/client/client.ts'
import { slotOfArgument } from '../../../shared/command/argument-slot.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { SortPattern } from './sort-pattern.ts'

export type SortOptions = {
  descending: boolean
  alpha: boolean
  offset: number
  /** LIMIT's count; negative for all. */
  count: number
  /** BY: what to sort by instead of the elements. */
  by: SortPattern | null
  /** BY named a pattern without `*`: nothing is sorted. */
  unsorted: boolean
  gets: SortPattern[]
  /** Argument of the key to store the result under; 0 for none. */
  store: number
}

/** The options, or null after an error. */
export function readSortOptions(ctx: ServerContext, args: Args, readOnly: boolean): SortOptions | null {
  const options: SortOptions = {
    descending: false,
    alpha: false,
    offset: 0,
    count: -1,
    by: null,
    unsorted: false,
    gets: [],
    store: 0,
  }
  for (let i = 2; i < args.argc; i++) {
    const left = args.argc - i - 1
    if (args.is(i, 'ASC')) options.descending = false
    else if (args.is(i, 'DESC')) options.descending = true
    else if (args.is(i, 'ALPHA')) options.alpha = true
    else if (left >= 2 && args.is(i, 'LIMIT')) {
      const offset = args.long(++i)
      const count = args.long(++i)
      if (Number.isNaN(offset + count)) return refuse(ctx, errors.notInteger)
      options.offset = offset
      options.count = count
    } else if (left >= 1 && !readOnly && args.is(i, 'STORE')) options.store = ++i
    else if (left >= 1 && args.is(i, 'BY')) {
      options.by = new SortPattern(args.view(++i))
      // After a BY without `*`, a later pattern has no effect.
      if (!options.by.hasStar) options.unsorted = true
      else if (leavesSlot(ctx, args, options.by)) return refuse(ctx, notInCluster('BY'))
      else if (!readsAllKeys(ctx, args)) return refuse(ctx, notPermitted('BY'))
    } else if (left >= 1 && args.is(i, 'GET')) {
      const pattern = new SortPattern(args.view(++i))
      if (leavesSlot(ctx, args, pattern)) return refuse(ctx, notInCluster('GET'))
      if (!readsAllKeys(ctx, args)) return refuse(ctx, notPermitted('GET'))
      options.gets.push(pattern)
    } else return refuse(ctx, errors.syntax)
  }
  return options
}

/** BY and GET read keys that the request does not name. */
function readsAllKeys({ client, server }: ServerContext, args: Args): boolean {
  if (!client.has(clientState.limited)) return true
  return server.host.users.get(client.user)?.readsAllKeys(client.lastCommand!, args, client.db) ?? true
}

/** In a cluster a pattern must stay in the slot of the sorted key. A file may be from a standalone server. */
function leavesSlot({ db, server }: ServerContext, args: Args, pattern: SortPattern): boolean {
  return server.inCluster && db.index === 0 && !server.loading && !pattern.staysIn(slotOfArgument(args, 1))
}

function notInCluster(option: string): string {
  const why = 'when keys formed by the pattern may be in different slots'
  return `ERR ${option} option of SORT denied in Cluster mode ${why}.`
}

function notPermitted(option: string): string {
  return `ERR ${option} option of SORT denied due to insufficient ACL permissions.`
}

function refuse(ctx: ServerContext, error: string): null {
  ctx.reply.error(error)
  return null
}
