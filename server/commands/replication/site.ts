/** SITE: how `holdfast site` pairs two deployments and moves the active role. INFO shows the outcome. */
import { type Command, command } from '../../../shared/command/command.ts'
import { helpCommand } from '../../../shared/command/help.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'

const KIND = { group: 'server', since: '7.2.4' } as const
const NO_RECORD = 'ERR this server has no record of the changes since that promotion'

function order(name: string, arity: number, summary: string, syntax?: string): Command<NodeContext> {
  return command<NodeContext>({
    ...KIND,
    ...(syntax && { syntax }),
    name,
    arity,
    summary,
    complexity: 'O(N^2) for N members',
    flags: ['admin', 'noscript', 'stale', 'no_multi'],
    run: (ctx, args) => ctx.node.lazyCode.sites().runSite(ctx, name, args),
  })
}

const record = command<NodeContext>({
  ...KIND,
  name: 'RECORD',
  arity: 3,
  summary: 'Tells a server of the other site, whose login is out of date, which site is active.',
  syntax: 'id',
  complexity: 'O(N) for N members',
  flags: ['noscript', 'loading', 'stale', 'no_auth', 'no_multi'],
  run({ node, reply }, args) {
    const greeting = node.pairing.site?.briefGreeting(args.text(2, 64))
    if (greeting) reply.status(JSON.stringify(greeting))
    else reply.error('ERR this server has no record of sites with that ID')
  },
})

export const site = command<NodeContext>({
  ...KIND,
  name: 'SITE',
  arity: -2,
  summary: "Holds an operator's decisions about a standby in a second site.",
  complexity: 'That of the subcommand.',
  flags: [],
  route: 'node',
  subcommands: [
    command<NodeContext>({
      ...KIND,
      name: 'CHANGED',
      arity: -4,
      summary: 'Tells for each key whether it may have changed since the forced promotion of that epoch.',
      complexity: 'O(N) for N keys',
      syntax: 'epoch:integer offset:integer [name...]',
      flags: ['admin', 'noscript'],
      run({ db, reply, server: { sincePromotion } }, args) {
        const [epoch, fork] = [args.integer(2), args.integer(3)]
        if (Number.isNaN(epoch + fork)) return reply.error(errors.notInteger)
        if (!sincePromotion.knows(epoch, fork)) return reply.error(NO_RECORD)
        reply.array(args.argc - 4)
        for (let i = 4; i < args.argc; i++) {
          const isChanged = sincePromotion.mayHaveChanged(db.index, args.buf, args.off[i]!, args.len[i]!)
          reply.integer(Number(isChanged || db.presence(args.view(i)) === 'expired'))
        }
      },
    }),
    order('DETACH', 2, 'Makes the active site go on without its standby.'),
    helpCommand(KIND),
    order('JOIN', 3, 'Makes an empty deployment the standby of this one, or changes its members.', 'record'),
    order(
      'PROMOTE',
      -3,
      'Makes this site the active one. Writes that it lacks are lost.',
      'epoch:integer [MINORITY]',
    ),
    record,
    order('REJOIN', 2, 'Lets a deposed server replace its data by that of the active site.'),
    order('SWITCH', 3, 'Stops this site, so that the standby takes over with every write.', 'epoch:integer'),
  ],
})
