/** SHUTDOWN: ends the process in an orderly way, or cancels a shutdown that is under way. */

import { command } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ShutdownOptions } from '../../scheduler/shutdown-step.ts'
import type { NodeContext } from '../../subsystems.ts'

export const shutdown = command<NodeContext>({
  name: 'SHUTDOWN',
  group: 'server',
  since: '1.0.0',
  arity: -1,
  summary: 'Ends the process in good order: lets replicas catch up, and saves if so configured.',
  complexity: 'O(N) for N bytes of data to save.',
  syntax: 'nosave-save=[NOSAVE|SAVE] [NOW@7.0.0] [FORCE@7.0.0] [ABORT@7.0.0] [SAFE@9.0.0] [FAILOVER@9.0.0]',
  flags: ['admin', 'noscript', 'loading', 'stale', 'no_multi', 'allow_busy', 'sentinel'],
  route: 'node',
  history: [
    ['7.0.0', 'New options: `NOW`, `FORCE`, `ABORT`.'],
    ['9.0.0', 'New options: `SAFE`, `FAILOVER`.'],
  ],
  run(ctx, args) {
    const { reply, node } = ctx
    if (onlyAbort(args)) {
      if (node.shutdown.abort()) reply.ok()
      else reply.error('ERR No shutdown in progress.')
      return
    }
    const options = readOptions(args)
    if (options === null) {
      reply.error(errors.syntax)
      return
    }
    // The changes of an unfinished script are never saved.
    if (ctx.server.busy !== null && options.save !== false) return reply.error(ctx.server.busy)
    // The connection ends with the process; a reply is sent only if the shutdown fails.
    const outcome = ctx.waitForOutcome()
    node.shutdown.request(options, () => {
      ctx.engine.waiting.fail(outcome, 'ERR Errors trying to SHUTDOWN. Check logs.')
    })
  },
})

/** ABORT must be the only argument. */
function onlyAbort(args: Args): boolean {
  for (let i = 1; i < args.argc; i++) if (!args.is(i, 'ABORT')) return false
  return args.argc > 1
}

function readOptions(args: Args): ShutdownOptions | null {
  const options: ShutdownOptions = { save: null, now: false, force: false, failover: false }
  for (let i = 1; i < args.argc; i++) {
    if (args.is(i, 'NOW')) options.now = true
    else if (args.is(i, 'FORCE')) options.force = true
    else if (args.is(i, 'SAVE') && options.save !== false) options.save = true
    else if (args.is(i, 'NOSAVE') && options.save !== true) options.save = false
    else if (args.is(i, 'FAILOVER')) options.failover = true
    else if (args.is(i, 'SAFE')) options.safe = true
    else return null
  }
  return options
}
