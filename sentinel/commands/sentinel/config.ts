/** SENTINEL CONFIG: reads and changes global parameters of the sentinel; several at once, as in Redis 7.2. */
import { command } from '../../../shared/command/command.ts'
import { configGet } from '../../core/admin/queries.ts'
import { type SentinelContext, textsFrom } from '../../engine/context.ts'

export const sentinelConfig = command<SentinelContext>({
  name: 'CONFIG',
  group: 'sentinel',
  since: '6.2.0',
  arity: -4,
  summary: 'Shows or changes the settings that apply to this sentinel as a whole.',
  complexity: 'O(N) for N settings.',
  syntax: 'action=(set-param-value=SET (parameter value)...|GET parameter...)',
  flags: ['admin', 'only_sentinel'],
  history: [['7.2.0', 'Takes several settings.']],
  run(ctx, args) {
    if (args.is(2, 'GET')) ctx.answer(configGet(ctx.sentinel.state, textsFrom(args, 3)))
    else if (args.is(2, 'SET') && args.argc >= 5) ctx.ask('config-set', args, 3)
    else ctx.reply.error(`ERR Only SENTINEL CONFIG GET ${GET} / SET ${SET} are supported.`)
  },
})

const GET = '<param> [<param> <param> ...]'
const SET = '<param> <value> [<param> <value> ...]'
