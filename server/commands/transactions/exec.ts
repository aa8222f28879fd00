/**
 * EXEC: runs the queued commands without interruption, unless one was refused, a watched key changed, or a
 * condition of Valkey 9.2 does not hold.
 */

import { denial, denialText } from '../../../shared/acl/permission.ts'
import { clientState } from '../../../shared/client/client.ts'
import { command } from '../../../shared/command/command.ts'
import { conditionKeys } from '../../../shared/command/exec-conditions.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors, wrongArity } from '../../../shared/resp/errors.ts'
import { abortedBy } from '../../engine/admission/refuse.ts'
import type { ServerContext } from '../../engine/context.ts'
import { conditionsOf } from '../../engine/exec-requests.ts'
import { endTransaction } from '../../engine/transaction.ts'
import { type, typeOf } from '../../values/type-numbers.ts'
import { sameValue } from '../string/value-condition.ts'

export const exec = command<ServerContext>({
  name: 'EXEC',
  group: 'transactions',
  since: '1.2.0',
  arity: -1,
  summary: 'Runs the requests queued since MULTI as one step, unless WATCH or a condition prevents that.',
  complexity: 'The sum over the queued requests and the conditions.',
  syntax:
    'condition=[ifeq=IFEQ (key:string value)|ifne=IFNE (key:string value)|' +
    "NX nx'key':string|XX xx'key':string]@9.2.0...",
  flags: ['noscript', 'loading', 'stale', 'skip_slowlog'],
  route: 'transaction',
  history: [['9.2.0', 'Takes conditions.']],
  run(ctx, args) {
    const { client, reply, server } = ctx
    const hasConditions = args.argc > 1
    if (hasConditions && conditionKeys(args) === null) {
      endTransaction(server, client)
      return reply.error(abortedBy(malformed(args)))
    }
    if (!client.has(clientState.multi)) return reply.error('ERR EXEC without MULTI')
    const queue = client.queue ?? []
    const refused = client.has(clientState.dirtyExec)
    const changed = client.has(clientState.dirtyCas) || server.watches.anyExpired(client)
    endTransaction(server, client)
    if (refused) return reply.error(errors.execAbort)
    const outcome = !changed && (!hasConditions || (forbidden(ctx, args) ?? holds(ctx, args)))
    if (typeof outcome === 'string') return reply.error(abortedBy(outcome))
    if (!outcome) return reply.nullArray()
    reply.array(queue.length)
    ctx.engine.runAll(client, queue)
  },
})

/** Unless a condition has begun with its key, the error is that of Redis. */
function malformed(args: Args): string {
  const isCondition = args.argc > 2 && ['IFEQ', 'IFNE', 'NX', 'XX'].some(word => args.is(1, word))
  return isCondition ? 'invalid check condition syntax' : wrongArity('exec')
}

function forbidden({ client, host, now }: ServerContext, args: Args): string | null {
  if (!client.has(clientState.limited)) return null
  const conditions = conditionsOf(args)!
  const denied = denial(host.users, { client, ...conditions, context: 'multi', now, executing: true })
  return denied && `NOPERM ${denialText(denied, client.user, conditions.entry)}`
}

/** Whether all conditions hold, or an error. */
function holds(ctx: ServerContext, args: Args): boolean | string {
  const { db } = ctx
  for (const at of conditionKeys(args)!) {
    const exists = db.peek(args, at) !== 0
    const compares = args.len[at - 1] === 'IFEQ'.length
    if (compares && exists && typeOf(db.records.meta) !== type.string) return errors.wrongType
    const matches = exists && (!compares || sameValue(ctx, args, at + 1))
    if (matches !== args.is(at - 1, compares ? 'IFEQ' : 'XX')) return false
  }
  return true
}
