/* The rules of keyspace notifications behind a proxy (docs/internals/proxy.md). */
import type { Edit, Rule } from '../rules.ts'

const KEPT = 'server/engine/proxied/messages/kept-notifications.ts'

function rule(name: string, test: string, fails: RegExp, ...off: Edit[]): Rule {
  return { name, off, scenario: ['simulation/proxy/notifications.test.ts', test], fails }
}

export const rules: Rule[] = [
  rule('the next primary keeps them before their subscribers are back', 'through a crash', /the subscriber/, [
    KEPT,
    'if (keyspace.state.isReplica || server.loading)',
    'if (keyspace.state.isReplica || server.loading || this.listeners.size === 0)',
  ]),
  rule('a replica gives its own clients only its own', 'through a crash', /a subscriber at a replica/, [
    'server/engine/host.ts',
    'keyspace.state.applying && isNotification(args)',
    'false',
  ]),
  rule(
    'an expiry is logged with its notification',
    'an expiry is one transaction with its notification',
    /the notifications/,
    [KEPT, 'const begins = this.areKept', 'const begins = false'],
  ),
  rule('so is a write', 'a direct client is one transaction with its notification', /the notifications/, [
    'server/engine/long-path.ts',
    'notifications.begin()',
    'false',
  ]),
  rule('those that are not kept are a gap', 'that it has not kept', /the connections/, [
    'server/engine/proxied/messages/feed.ts',
    '!links.notifications.areKept',
    'false',
  ]),
]
