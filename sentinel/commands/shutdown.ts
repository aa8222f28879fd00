/**
 * SHUTDOWN: a sentinel has nothing to save, because its state is on disk before any other process learns of
 * it.
 */
import { command } from '../../shared/command/command.ts'
import type { Args } from '../../shared/resp/args.ts'
import { errors } from '../../shared/resp/errors.ts'
import type { SentinelContext } from '../engine/context.ts'

export const shutdown = command<SentinelContext>({
  name: 'SHUTDOWN',
  group: 'server',
  since: '1.0.0',
  arity: -1,
  summary: "Ends this sentinel's process. Its state is on disk already.",
  complexity: 'O(1)',
  syntax: 'nosave-save=[NOSAVE|SAVE] [NOW@7.0.0] [FORCE@7.0.0] [ABORT@7.0.0] [SAFE@9.0.0] [FAILOVER@9.0.0]',
  flags: ['admin', 'noscript', 'loading', 'stale', 'no_multi', 'allow_busy', 'sentinel'],
  history: [
    ['7.0.0', 'New options: `NOW`, `FORCE`, `ABORT`.'],
    ['9.0.0', 'New options: `SAFE`, `FAILOVER`.'],
  ],
  run({ reply, sentinel }, args) {
    const options = readOptions(args)
    if (options === null) reply.error(errors.syntax)
    else if (options.has('ABORT')) reply.error('ERR No shutdown in progress.')
    else if (options.has('FAILOVER')) reply.error('ERR SHUTDOWN FAILOVER is only supported in cluster mode.')
    else sentinel.world.shutdown()
  },
})

const OPTIONS = ['NOSAVE', 'SAVE', 'NOW', 'FORCE', 'ABORT', 'SAFE', 'FAILOVER']

/** Null for options that are invalid or contradict each other. */
function readOptions(args: Args): Set<string> | null {
  const options = new Set<string>()
  for (let i = 1; i < args.argc; i++) {
    const option = OPTIONS.find(name => args.is(i, name))
    if (option === undefined) return null
    options.add(option)
  }
  if (options.has('SAVE') && options.has('NOSAVE')) return null
  return options.has('ABORT') && args.argc > 2 ? null : options
}
