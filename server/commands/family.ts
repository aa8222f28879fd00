/** The form of the commands of a type that came with Redis 8, which throw in place of an error reply. */
import { type Command, type CommandGroup, command } from '../../shared/command/command.ts'
import type { ServerContext } from '../engine/context.ts'

type Definition<Context extends ServerContext> = Omit<Command<Context>, 'group' | 'since'> &
  Partial<Pick<Command<Context>, 'since'>> &
  Required<Pick<Command<Context>, 'run'>>

/** Defines a command of a family. */
export type Family<Context extends ServerContext> = (definition: Definition<Context>) => Command<Context>

/** The message of a thrown `Refusal` is the command's reply. */
export function family<Context extends ServerContext>(
  group: CommandGroup,
  Refusal: new () => Error,
): Family<Context> {
  return ({ run, ...rest }) =>
    command<Context>({
      since: '8.0.0',
      ...rest,
      group,
      run(ctx, args) {
        try {
          run(ctx, args)
        } catch (error) {
          if (!(error instanceof Refusal)) throw error
          ctx.reply.error(error.message)
        }
      },
    })
}
