/**
 * DEBUG RESTART and CRASH-AND-RECOVER: restart the program in this process with the same arguments, after an
 * orderly shutdown or at once.
 */
import type { Args } from '../../../../shared/resp/args.ts'
import { errors } from '../../../../shared/resp/errors.ts'
import type { NodeContext } from '../../../subsystems.ts'
import type { DebugSubcommand } from './subcommand.ts'

const FAILED = 'ERR failed to restart the server. Check server logs.'

function restart(ctx: NodeContext, args: Args, orderly: boolean): void {
  const { engine, reply, server, node } = ctx
  const delayMs = args.argc > 2 ? args.int64(2) : 0n
  if (delayMs === null) return reply.error(errors.notInteger)
  const { configFile } = server.parts.world.process()
  if (orderly && configFile !== '') {
    const failure = node.configFile.rewriteNow(false)
    if (failure !== null) {
      server.logger.warning(`Can't restart: configuration rewrite process failed: ${failure}`)
      return reply.error(FAILED)
    }
  }
  // The connection ends with the program; a reply is sent only if the restart fails.
  const outcome = ctx.waitForOutcome()
  node.shutdown.restart(orderly, Math.max(0, Number(delayMs)), () => engine.waiting.fail(outcome, FAILED))
}

export const restarts: DebugSubcommand[] = [
  {
    name: 'CRASH-AND-RECOVER',
    least: 2,
    most: Number.POSITIVE_INFINITY,
    usage: '[<milliseconds>]',
    summary: 'Starts the program anew without saving anything, optionally after a pause.',
    run: (ctx, args) => restart(ctx, args, false),
  },
  {
    name: 'RESTART',
    least: 2,
    most: Number.POSITIVE_INFINITY,
    usage: '[<milliseconds>]',
    summary:
      'Rewrites the configuration, shuts down in good order and starts anew, optionally after a pause.',
    run: (ctx, args) => restart(ctx, args, true),
  },
]
