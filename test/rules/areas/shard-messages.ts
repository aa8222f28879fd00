/* The rules for subscribers before shards (docs/internals/shards.md). */
import type { Edit, Rule } from '../rules.ts'

const BUS = 'server/cluster/messages/bus-messages.ts'
const FEED = 'server/engine/proxied/messages/feed.ts'
const INBOX = 'server/cluster/messages/inbox.ts'
const OUTBOX = 'server/cluster/messages/outbox.ts'
const PACKETS = 'server/cluster/core/packets.ts'

const SILENT = /expected \[ '[\d ]*' \] to deeply equal \[ '[\d ]*', 'missed-messages' \]/
const CLOSED = /expected \[ '[\d ]*', 'missed-messages'.* to deeply equal/

function rule(name: string, test: string, fails: RegExp, ...off: Edit[]): Rule {
  return { name, off, scenario: ['simulation/shard-proxy/messages.test.ts', test], fails }
}

function relayRule(name: string, test: string, fails: RegExp, ...off: Edit[]): Rule {
  return { name, off, scenario: ['simulation/shard-proxy/relay.test.ts', test], fails }
}

export const rules: Rule[] = [
  relayRule('a message at another shard is relayed', 'gets what is published meanwhile', /missed-messages/, [
    BUS,
    'return this.outbox.add(channel, message)',
    'return false',
  ]),
  relayRule(
    'subscriptions are pipelined',
    'for the replies to earlier ones',
    /expected \[ 'old other news' \]/,
    ['proxy/core/shards/router.ts', 'if (isPlain) return this.takeSubscription(args)', ''],
  ),
  relayRule('a home that is not heard yet may have an inbox', 'from the shard of slot 0', /missed-messages/, [
    OUTBOX,
    'owner?.claim && owner.claim.wallMs === undefined',
    'owner?.claim?.wallMs === undefined',
  ]),
  relayRule('a new leader takes over the outbox', 'what its primary had yet to send', /expected \[ '3' \]/, [
    OUTBOX,
    'for (const entry of inherited) this.enqueue(entry)',
    '',
  ]),
  relayRule('an outbox sends only what is committed', 'only when it is repeated', /expected \[ '1 1' \]/, [
    OUTBOX,
    'this.uncommitted.add(',
    ';(send => send())(',
  ]),
  relayRule('an inbox logs how far it has come', 'also by a successor', /expected \[ '1 1/, [
    INBOX,
    'this.note(series, number)',
    '{}',
  ]),
  relayRule('a receipt waits for the commit', 'has got no receipt', /expected \[ '' \]/, [
    INBOX,
    'this.receipts.add(',
    ';(send => send())(',
  ]),
  relayRule('a message for a former shard of slot 0 is a gap', 'the subscribers at the new one', SILENT, [
    INBOX,
    'value.text(0) !== this.cluster.topology.myself.shardId',
    'false',
  ]),
  rule(
    'a subscription that has waited minds the bus',
    'a message has crossed meanwhile',
    /expected \[ 'news' \]/,
    [FEED, 'waited !== undefined &&', 'false &&'],
  ),
  {
    name: 'a subscriber of a shard channel stays when its primary follows a successor that has no slots yet',
    off: [['server/cluster/routing/routing.ts', 'if (hasMoved)', 'if (true)']],
    scenario: ['simulation/shard-proxy/finds.test.ts', 'follows a successor that has no slots yet'],
    fails: /stays open/,
  },
  rule(
    'a message goes into the log of its shard',
    'after SUBSCRIBE news, a failover of its shard loses and repeats no message',
    /to deeply equal \[ '1 2 3', ':1' \]/,
    ['server/engine/host.ts', "kind === 'numbered' || (kind === 'plain' && routed !== null)", 'false'],
  ),
  rule('the bus gets a message when it is committed', 'only when it is repeated', /expected \[ '1 1' \]/, [
    BUS,
    '(!waits && this.uncommitted.isEmpty)',
    'true',
  ]),
  rule('a copy from the log is only for proxies', 'and not again from the log', /expected \[ '1 1' \]/, [
    'shared/pubsub/pubsub.ts',
    'link === null ? isCopy(kind)',
    'link === null ? false',
  ]),
  rule(
    'a message in the log is not taken from the bus',
    'after SUBSCRIBE news, a late copy from the former primary is not delivered',
    /'1 2 1'/,
    [FEED, "|| kind === 'kept'", ''],
  ),
  rule('a message that may have been overtaken is a gap', 'the subscribers at the new one', SILENT, [
    FEED,
    "kind === 'stray'",
    'false',
  ]),
  rule('a subscriber does not move past a message on the bus', 'while it had no primary', SILENT, [
    FEED,
    'else this.checkBus()',
    '',
  ]),
  rule('a new link tells of the last message on the bus', 'is closed when that is back', SILENT, [
    PACKETS,
    'link.toldIn === null ? ageMs : inheritedAgeMs',
    'inheritedAgeMs',
  ]),
  rule('a new primary tells of the messages in its log', 'a message that it had yet to send', SILENT, [
    BUS,
    '!isSharded && !this.cluster.topology.staysInOurShard(0)',
    'false',
  ]),
  rule('a new node does not doubt kept messages', 'before it joined the shard', CLOSED, [
    BUS,
    '&& !isNew',
    '',
  ]),
  rule('only a leader tells of messages on the bus', 'before a subscription does not count', CLOSED, [
    BUS,
    'this.server.authority.leads',
    'this.cluster.state.myself.isPrimary',
  ]),
  rule(
    'without quorum writes, any failed primary is a gap',
    'a failure of the shard of a closes a subscriber',
    SILENT,
    [BUS, 'confirmation.commit.rule?.applies(client)', 'true'],
  ),
  rule(
    'a slot that has been elsewhere is a gap',
    'after SSUBSCRIBE b, a slot that has left and returned unseen closes the subscriber',
    SILENT,
    [BUS, 'ours[slot] === 1 && !isOurs', 'false'],
  ),
  rule(
    'a handover without quorum writes keeps the marks',
    'a handover without quorum writes loses and repeats no message',
    /to deeply equal/,
    ['server/node/cluster/role.ts', 'if (!this.hasCaughtUp) return', 'return'],
  ),
]
