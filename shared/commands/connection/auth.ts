/** AUTH: with only a password, it applies to the user `default`. */
import { logInBy } from '../../acl/log-in.ts'
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import { errors } from '../../resp/errors.ts'

export const auth = command<CommandContext>({
  name: 'AUTH',
  group: 'connection',
  since: '1.0.0',
  arity: -2,
  summary: 'Logs in as a user; with only a password, as `default`.',
  complexity: 'O(N) for a user with N passwords.',
  syntax: '[username@6.0.0] password',
  flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'allow_busy', 'sentinel'],
  route: 'setting',
  history: [['6.0.0', 'A user name may precede the password.']],
  run(ctx, args) {
    const { reply, host } = ctx
    if (args.argc > 3) {
      reply.error(errors.syntax)
      return
    }
    if (args.argc === 2 && host.users.default.noPassword) {
      reply.error(
        'ERR AUTH <password> called without any password configured for the default user. ' +
          'Are you sure your configuration is correct?',
      )
      return
    }
    const user = args.argc === 3 ? args.text(1) : 'default'
    if (logInBy(ctx, args, user, args.argc - 1)) reply.ok()
    else reply.error(errors.wrongPass)
  },
})
