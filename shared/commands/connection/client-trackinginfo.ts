/** CLIENT TRACKINGINFO: how the connection is informed of changed keys. */
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import type { TrackingMode } from '../../tracking/tracking-mode.ts'

export const clientTrackinginfo = command<CommandContext>({
  name: 'TRACKINGINFO',
  group: 'connection',
  since: '6.2.0',
  arity: 2,
  summary: 'Shows how CLIENT TRACKING is set for this connection.',
  complexity: 'O(N*log(N)) for N prefixes.',
  flags: ['noscript', 'loading', 'stale', 'sentinel'],
  route: 'any',
  run({ client, reply }) {
    const { tracking } = client
    reply.map(3)
    reply.bulkText('flags')
    const flags = tracking === null ? ['off'] : flagsOf(tracking)
    reply.set(flags.length)
    for (const flag of flags) reply.bulkText(flag)
    reply.bulkText('redirect')
    reply.integer(tracking?.redirect ?? -1)
    reply.bulkText('prefixes')
    const prefixes = [...(tracking?.prefixes ?? [])].sort()
    reply.array(prefixes.length)
    for (const prefix of prefixes) reply.bulkText(prefix)
  },
})

function flagsOf({ broadcast, choice, caching, noLoop, broken }: TrackingMode): string[] {
  const flags = ['on']
  if (broadcast) flags.push('bcast')
  if (choice !== null) flags.push(choice)
  if (caching) flags.push(choice === 'optin' ? 'caching-yes' : 'caching-no')
  if (noLoop) flags.push('noloop')
  if (broken) flags.push('broken_redirect')
  return flags
}
