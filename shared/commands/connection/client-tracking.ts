/** CLIENT TRACKING: informs the connection when keys change that it may have cached. */
import { visibleKeys } from '../../acl/reach.ts'
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import type { Args } from '../../resp/args.ts'
import { errors } from '../../resp/errors.ts'
import type { TrackingMode } from '../../tracking/tracking-mode.ts'

export const clientTracking = command<CommandContext>({
  name: 'TRACKING',
  group: 'connection',
  since: '6.0.0',
  arity: -3,
  summary: 'Notifies this connection when keys change that it may have cached.',
  complexity: 'O(N^2) for N prefixes, which are checked for overlaps.',
  syntax:
    'status=(ON|OFF) [REDIRECT client-id:integer] [PREFIX prefix]... [BCAST] [OPTIN] [OPTOUT] ' + '[NOLOOP]',
  details: [
    'REDIRECT: another connection gets the messages.',
    'BCAST: for all keys, or those with a PREFIX, instead of the keys that it has read.',
    'OPTIN, OPTOUT: only for reads after CACHING YES, or not for those after CACHING NO.',
    'NOLOOP: not for its own writes.',
  ],
  flags: ['noscript', 'loading', 'stale', 'sentinel'],
  route: 'setting',
  usesHeap: 'names',
  run(ctx, args) {
    const { client, reply, host } = ctx
    const options = readOptions(ctx, args)
    if (typeof options === 'string') return reply.error(options)
    if (args.is(2, 'OFF')) host.tracking.disable(client)
    else if (!args.is(2, 'ON')) return reply.error(errors.syntax)
    else {
      const wrong = conflict(options, client.tracking)
      if (wrong !== null) return reply.error(`ERR ${wrong}`)
      const given = options.broadcast && options.prefixes.length === 0 ? [''] : options.prefixes
      const prefixes = [...new Set([...(client.tracking?.prefixes ?? []), ...given])]
      host.tracking.enable(client, { ...options, prefixes, broken: false, caching: false })
    }
    reply.ok()
  },
})

type Options = Omit<TrackingMode, 'broken' | 'caching'> & {
  readonly optin: boolean
  readonly optout: boolean
}

/** Parses the options from argument 3 on; returns them, or an error. */
function readOptions(ctx: CommandContext, args: Args): Options | string {
  const { client, clients } = ctx
  let redirect = 0
  const prefixes: string[] = []
  const seen = { BCAST: false, OPTIN: false, OPTOUT: false, NOLOOP: false }
  for (let i = 3; i < args.argc; i++) {
    const more = i + 1 < args.argc
    const word = (Object.keys(seen) as (keyof typeof seen)[]).find(name => args.is(i, name))
    if (word !== undefined) seen[word] = true
    else if (more && args.is(i, 'PREFIX')) prefixes.push(args.text(++i))
    else if (more && args.is(i, 'REDIRECT')) {
      if (redirect !== 0) return 'ERR A client can only redirect to a single other client'
      const id = args.int64(++i)
      if (id === null) return errors.notInteger
      redirect = Number(id)
      const target = clients.byId.get(redirect)
      // Any other connection is at one shard only.
      if (target === undefined || (client.link?.isRouted && !target.link?.isRouted))
        return errors.noRedirectTarget
      if (target.user !== client.user && visibleKeys(ctx) !== null)
        return 'NOPERM A user with key patterns can redirect only to its own connections'
    } else return errors.syntax
  }
  const { BCAST: broadcast, OPTIN: optin, OPTOUT: optout, NOLOOP: noLoop } = seen
  const choice = optin ? 'optin' : optout ? 'optout' : null
  return { redirect, prefixes, broadcast, optin, optout, noLoop, choice }
}

/** Returns why the options contradict each other or the current mode; or null. */
function conflict({ broadcast, optin, optout, prefixes }: Options, now: TrackingMode | null): string | null {
  if (!broadcast && prefixes.length > 0) return 'PREFIX option requires BCAST mode to be enabled'
  if (now !== null && now.broadcast !== broadcast) return `You can't switch BCAST mode on/off ${SWITCH}`
  if (broadcast && (optin || optout)) return 'OPTIN and OPTOUT are not compatible with BCAST'
  if (optin && optout) return "You can't specify both OPTIN mode and OPTOUT mode"
  if ((optin && now?.choice === 'optout') || (optout && now?.choice === 'optin')) {
    return `You can't switch OPTIN/OPTOUT mode ${SWITCH}`
  }
  return overlap(prefixes, now?.prefixes ?? [])
}

const SWITCH = 'before disabling tracking for this client, and then re-enabling it with a different mode.'

/** With overlapping prefixes, a key would be reported twice. */
function overlap(prefixes: readonly string[], known: readonly string[]): string | null {
  const meet = (a: string, b: string): boolean => a.startsWith(b) || b.startsWith(a)
  for (const [i, prefix] of prefixes.entries()) {
    const old = known.find(other => meet(prefix, other))
    const other = old ?? prefixes.slice(i + 1).find(next => meet(prefix, next))
    if (other === undefined) continue
    const which = old === undefined ? 'another provided' : 'an existing'
    return (
      `Prefix '${prefix}' overlaps with ${which} prefix '${other}'. Prefixes for a single client must not ` +
      'overlap.'
    )
  }
  return null
}
