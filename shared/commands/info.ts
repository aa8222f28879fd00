/** INFO, the same command in both processes, each with its own INFO fields. */
import { type Command, command } from '../command/command.ts'
import type { CommandContext } from '../command/context.ts'
import { infoText, type Section } from '../info/info.ts'
import type { Args } from '../resp/args.ts'

export function infoCommand<Context extends CommandContext, Subject>(
  sections: readonly Section<Subject>[],
  look: (ctx: Context, args: Args) => Subject,
): Command<Context> {
  return command<Context>({
    name: 'INFO',
    group: 'server',
    since: '1.0.0',
    arity: -1,
    summary: 'Reports the state and the counters of this process, in sections of text.',
    complexity: 'O(N) for N connections, databases and known commands.',
    syntax: '[section...]',
    flags: ['loading', 'stale', 'sentinel'],
    route: 'shards:info',
    categories: ['@dangerous'],
    tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
    history: [['7.0.0', 'Takes several sections.']],
    run(ctx, args) {
      ctx.reply.verbatim('txt', infoText(sections, look(ctx, args), args))
    },
  })
}
