/* The rules of docs/internals/shards.md in their order, and then the mends of the proxy before shards. */
import { rowsIn } from '../rows.ts'
import type { Edit, Rule } from '../rules.ts'

const DISPATCHER = 'proxy/core/shards/dispatcher.ts'
const LEGS = 'proxy/core/shards/legs.ts'
const OUTPUT = 'proxy/core/shards/output.ts'
const TRANSACTION = 'proxy/core/shards/transaction.ts'

const CHANGES = 'simulation/shard-proxy/changes.test.ts'
const MENDS = 'simulation/shard-proxy/mends.test.ts'
const IN_ORDER = 'an invalidation waits for the replies that arrived before it, and for no others'
const FOLLOW = 'a blocked pop, an open transaction and a script follow their slot'

const rule = (name: string, scenario: Rule['scenario'], fails: RegExp, ...off: Edit[]): Rule => ({
  name,
  off,
  scenario,
  fails,
})
const mend = rowsIn(MENDS)
const redirection = rowsIn('simulation/shard-proxy/redirection.test.ts')
const gathering = rowsIn('simulation/shard-proxy/gatherings.test.ts')

const ROUTER = 'proxy/core/shards/router.ts'
const ofOrder = rowsIn('simulation/shard-proxy/order.test.ts')

export const rules: Rule[] = [
  rule(
    'a redirect ends the connection',
    [CHANGES, 'after MOVED, later requests do not overtake'],
    /expected \[ '\$1/,
    [
      'server/engine/proxied/proxy-link.ts',
      'const isRedirect = this.isRouted &&',
      'const isRedirect = false &&',
    ],
  ),
  rule(
    'a request that may have run stays with its shard',
    [CHANGES, 'a write in doubt does not follow its slot'],
    /expected \[ ':2' \]/,
    [
      'proxy/core/session.ts',
      "|| this.requests.sent > this.requests.answered) return this.giveBack('')",
      ") return; this.rewind(); this.giveBack('')",
    ],
  ),
  rule(
    'a write is in flight only with requests to its own shard',
    [CHANGES, 'a write does not begin before an earlier one to another shard is confirmed'],
    /expected ':1' to be ':0'/,
    [LEGS, '(!isOrdered && !isRelease && this.ordered === 0)', 'true'],
  ),
  rule(
    'after a withdrawal or a new map, nothing is sent until all calls have completed',
    [CHANGES, 'a write does not overtake one that went to the former owner'],
    /expected \[ ':2', ':1' \]/,
    [LEGS, '(this.needsBarrier && this.inFlight > 0)', 'false'],
  ),
  rule('a push does not overtake a reply that arrived before it', [MENDS, IN_ORDER], /expected '! _ old'/, [
    OUTPUT,
    'this.heldBytes === 0 &&',
    '',
  ]),
  rule(
    'each slot is covered once',
    [CHANGES, 'DBSIZE and FLUSHALL wait for a map that is right'],
    /to deeply equal \[\]/,
    ['server/cluster/routing/router.ts', 'return isAsExpected &&', 'return'],
  ),
  rule('a transaction is begun anew where its slot is', [CHANGES, FOLLOW], /expected \[ '\+QUEUED', '\*1/, [
    TRANSACTION,
    'this.queued.map(({ args }) => args)',
    '[]',
  ]),
  rule(
    'a subscriber is closed if it may have missed a message',
    ['simulation/shard-proxy/messages.test.ts', 'when a shard whose messages it has had is gone'],
    /expected \[ '1' \]/,
    ['server/cluster/messages/lost-messages.ts', 'isLost ||= hasChanged', ''],
  ),
  mend('a value that was read before its slot moved does not stay in a cache', /expected '! _' to be/, [
    DISPATCHER,
    'if (this.legs.needsBarrier) this.invalidate()',
    '',
  ]),
  mend(IN_ORDER, /expected '_ old' to be/, [
    OUTPUT,
    'this.queue.splice(after + 1, 0, call)',
    'this.queue.push(call)',
  ]),
  mend('CLIENT CACHING holds for a key that has moved ahead of its slot', /expected '' to be '!'/, [
    'shared/tracking/tracking.ts',
    "last === 'asking'",
    'false',
  ]),
  redirection('both connections close when a slot has moved', /to deeply equal \[ true, true \]/, [
    DISPATCHER,
    'haveSlotsMoved && !state.isMovable',
    'false',
  ]),
  mend('EXEC aborts if the watched slot has been elsewhere', /to be '\*-1'/, [
    DISPATCHER,
    'if (haveSlotsMoved) this.router.transaction.remap()',
    '',
  ]),
  mend('a connection goes on if a shard loses its slots before it has answered UNWATCH', /expected \[\] to/, [
    LEGS,
    'for (const call of leg.calls.splice(0)) this.completed(call)',
    '',
  ]),
  mend('a script from another shard is known at the next primary', /NOSCRIPT/, [
    LEGS,
    'leg.session.state.keepScript(script.source)',
    '',
  ]),
  mend('a refused SCRIPT FLUSH takes no script from others', /NOSCRIPT/, [
    'proxy/core/shards/fan-out.ts',
    '&& !replies.values().every(isErrorReply)',
    '',
  ]),
  mend(
    'a transaction that the proxy keeps alone counts against client-query-buffer-limit',
    /expected false/,
    [DISPATCHER, 'bytes === 0 || !this.shards.isKnown', 'this.input.bytes === 0'],
  ),
  rowsIn('simulation/shard-proxy/buffers.test.ts')(
    'replies behind a redirected request do not grow beyond the budget',
    /to be less than/,
    [DISPATCHER, 'else if (this.buffersTooMuch)', 'else if (false)'],
  ),
  rowsIn('simulation/shard-proxy/large-replies.test.ts')(
    'large replies that span shards are passed on as they arrive',
    /to be less than/,
    [DISPATCHER, ' || taskReplies.holdsBack(leg)', ''],
  ),
  gathering('the parts of MGET count against the budget, and few clients gather them at a time', /to be 8/, [
    'proxy/core/shards/router.ts',
    'if (keys > 0) shards',
    'if (false) shards',
  ]),
  gathering('those that gather from a shard that is down keep no others waiting', /expected \[\]/, [
    'proxy/core/shards/gather-limiter.ts',
    'gatherer.isStalled ||',
    '',
  ]),
  mend('a blocked pop waits on when its primary hands over', /MOVED/, [
    'server/engine/waiting/key-waits.ts',
    '|| wait.client.link?.turnsAway({ error }, false)',
    '',
  ]),
  ofOrder('a push waits for the earlier writes', /it overtakes a write/, [LEGS, '&& !isRelease', '']),
  ofOrder('an expiry that deletes waits for the earlier writes', /it overtakes a write/, [
    'proxy/core/shards/order.ts',
    'args.integer(2) > 0',
    'true',
  ]),
  ofOrder('a transaction waits for the earlier writes', /it overtakes a write/, [
    ROUTER,
    'this.admit(exec, Kind.acquire)',
    'this.admit(exec, Kind.value)',
  ]),
  ofOrder('what follows SETNX b me waits for it', /it overtakes a lock/, [
    ROUTER,
    'call.isOrdered = kind >= ORDERED_FROM[order]',
    'call.isOrdered = kind === Kind.barrier',
  ]),
  ofOrder('a client has a bounded number of queued requests in flight', /the requests in flight/, [
    ROUTER,
    '|| legs.inFlight >= QUEUE_MAX',
    '',
  ]),
  ofOrder('transactions are sent without waiting for replies', /the writes that have run/, [
    ROUTER,
    "entry?.name === 'multi' && this.mayPipeline",
    'false',
  ]),
  ofOrder('a transaction after WATCH aborts when the key has changed', /the WATCH has stayed|another slot/, [
    ROUTER,
    '!this.transaction.isWatching &&',
    '',
  ]),
  ofOrder('requests that have run outside a refused MULTI are not sent again', /a write may run twice/, [
    ROUTER,
    '!prelude.mayHaveRun',
    'true',
  ]),
]
