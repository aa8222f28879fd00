/* The rules for subscribers and caches behind a proxy (docs/internals/proxy.md). */
import type { Edit, Rule } from '../rules.ts'

const FEED = 'server/engine/proxied/messages/feed.ts'
const REPLAY = 'server/engine/proxied/messages/replay.ts'
const LISTENER = 'proxy/core/listener.ts'

const WRONG = /it hears something else/
const SILENT = /it stays open although something may be lost/
const CLOSED = /it is closed although nothing is lost/

function rule(name: string, test: string, fails: RegExp, ...off: Edit[]): Rule {
  return { name, off, scenario: ['simulation/proxy/messages.test.ts', test], fails }
}

export const rules: Rule[] = [
  rule('what the client has had is passed over', 'through a loss of power', WRONG, [
    FEED,
    'replay.heard = wish.heard',
    '',
  ]),
  rule('a message outside the log is not counted', 'through a cut connection', CLOSED, [
    FEED,
    'if (!isCounted(kind)) this.tell(ASIDE)',
    'if (!isCounted(kind)) {}',
  ]),
  {
    name: 'a subscriber that a stopping proxy has closed gets what it has missed',
    off: [[LISTENER, 'return hasPlace ?', 'return false ?']],
    scenario: [
      'simulation/proxy/notices.test.ts',
      'one shard a subscriber that comes back after a restart gets each message once, and a stranger none',
    ],
    fails: /to deeply equal/,
  },
  rule('the loader counts messages', 'through a restart of all', WRONG, [
    'server/persistence/aof/aof-loader.ts',
    "entry.name.endsWith('publish')",
    'false',
  ]),
  rule('patterns have one order on all servers', 'still arrives by the other', WRONG, [
    'shared/pubsub/pubsub.ts',
    'isCounted(kind) && matching.length > 1',
    'false',
  ]),
  rule('a mark waits for the commit', 'when it is published again', WRONG, [
    FEED,
    'server.confirmation.commit.showsAll(client)',
    '',
  ]),
  rule('no new message overtakes a replay', 'keep their order', WRONG, [
    FEED,
    "this.replay !== null || this.phase === 'restoring'",
    'false',
  ]),
  rule('no request overtakes a replay', 'overtake no message', WRONG, [
    FEED,
    '|| this.replay?.holdsRequest === true',
    '',
  ]),
  rule('a subscription counts from when it was sent', 'was sent: in flight', WRONG, [
    REPLAY,
    '|| this.isAwaited(message, number)',
    '',
  ]),
  rule('a subscription gets no older message', 'was sent: in the outage', WRONG, [
    REPLAY,
    'message.atUs >= sinceUs &&',
    '',
  ]),
  rule('a write waits until the proxy has the mark before it', 'loses no message', WRONG, [
    'server/engine/proxied/proxy-link.ts',
    'this.recorder?.omit()',
    '{}',
  ]),
  rule('a mark before the kept messages is a gap', 'its requests do not run', SILENT, [
    REPLAY,
    'cursor >= log.keptAfter &&',
    '',
  ]),
  rule('an idle subscriber gets new marks', 'are replayed slowly', CLOSED, [
    'server/engine/proxied/messages/feeds.ts',
    'next.mark()',
    '',
  ]),
  rule('a mark holds only in its sync set or history', 'an accepted loss closes it', SILENT, [
    FEED,
    '!isKnown',
    'false',
  ]),
  rule('an inherited mark counts no message after the handover', 'whose handover was aborted', SILENT, [
    FEED,
    'replay.heardUpTo = server.messageLog.inherited',
    '{}',
  ]),
  rule('an uncommitted message ends a mark', 'uncommitted messages is closed', SILENT, [
    FEED,
    'this.isMarkConfirmed && !this.isConfirmed',
    'false',
  ]),
  rule('the target of REDIRECT cannot move', 'invalidations is closed', SILENT, [
    LISTENER,
    'this.state.isBound = true',
    '{}',
  ]),
]
