/* The rules of docs/internals/resends.md. */
import type { Edit, Rule } from '../rules.ts'

const FRONT = 'proxy/core/session-front.ts'
const PATIENCE = 'proxy/core/patience.ts'
const ABANDONED = 'server/engine/proxied/resends/abandoned.ts'
const FLIGHT = 'server/engine/proxied/resends/first-flight.ts'
const REMEDY = 'server/engine/proxied/resends/remedy.ts'

const WHO = 'only a new connection of the same host and user resends, before it has seen data'
const CHANGED = 'after a change of its keys, a request gets its reply only if that is still true'

function rule(name: string, test: string, fails: RegExp, ...off: Edit[]): Rule {
  return { name, off, scenario: ['simulation/proxy/resends.test.ts', test], fails }
}

export const rules: Rule[] = [
  rule('a blocking pop is exempt too', 'goes to the next', /the jobs/, [
    REMEDY,
    "name !== 'xreadgroup'",
    'false',
  ]),
  rule('its keys may come in any order', 'goes to the next', /the jobs/, [
    'shared/resp/proxy-resends.ts',
    '.sort(Buffer.compare)',
    '',
  ]),
  rule("the proxy gives up for Ruby's library", 'timed out without closing', /the workers/, [
    'proxy/core/session.ts',
    'awaitsRubysPop(state, requests)',
    'false',
  ]),
  rule(
    'an equal write that is not committed yet is waited for too',
    'before its commit does not run twice',
    /the runs/,
    ['server/engine/proxied/resends/doubts.ts', 'this.owedMs(id) >= QUIET_MS + now - sentAt', 'false'],
  ),
  rule('the proxy gives up for Redisson', 'and closes neither', /the replies/, [
    'proxy/core/redisson.ts',
    'this.now() - sentAt >= TIMEOUT_MS',
    'false',
  ]),
  rule('its script may come again on any connection', 'and closes neither', /the replies/, [
    FLIGHT,
    'this.mayBeRedissons(entry)',
    'false',
  ]),
  rule(
    'a reply that may have crossed the close is not given again',
    'redis-rb closes at 1000 ms, after a reply at 700, that may have crossed',
    /the reply/,
    [FRONT, '!nearMiss?.isTimeout(this.hub.now())', 'true'],
  ),
  rule('a full sync has the fingerprints', 'from a full sync', /the reply/, [
    'server/log/session-table.ts',
    'if (!isCurrent)',
    '',
  ]),
  rule('another proxy is asked about a young write', 'before the primary notices', /the reply/, [
    FLIGHT,
    'doubts.asksOther(fingerprint, proxy, this.openedAt)',
    'false',
  ]),
  rule('so is one whose proxy has died', 'whose proxy has died meanwhile', /the runs: expected 1/, [
    'server/node/served-trunk.ts',
    'this.gather(0, 0, true)',
    'this.gather(0, 0)',
  ]),
  rule('so does one of which that is unknown', 'whether it has been undone', /the reply/, [
    REMEDY,
    '?? true',
    '?? false',
  ]),
  rule('without that word it is refused once', 'is cut off, an equal write is refused once', /the reply/, [
    FLIGHT,
    '!isRisky(this.requestsOf(entry, args))',
    'true',
  ]),
  rule('a proxy acknowledges the replies of a quiet session', 'when their proxy dies', /beside them/, [
    'proxy/core/shard.ts',
    'session.acknowledgeIfQuiet()',
    'void session',
  ]),
  rule('the primary passes that on to its replicas', 'when their proxy dies', /at the next primary/, [
    'server/engine/proxied/recorder.ts',
    'this.links.doubts.hasFingerprints(this.id)',
    'false',
  ]),
  rule('a request that has not run is cancelled', 'whose client has given up', /the runs: expected 1/, [
    'server/node/served-trunk.ts',
    'this.trunk.cancelAhead(chunk, hasEnded)',
    '',
  ]),
  rule(
    'the primary keeps an abandoned request that has run',
    'the request that has run',
    /the runs: expected 4/,
    [FRONT, 'digests.length === 0', 'true'],
  ),
  rule('a request is also abandoned when the proxy closes its connection', 'twice either', /the reply/, [
    FRONT,
    "if (reason !== 'client') this.reportDoubts()",
    '',
  ]),
  rule('a reply is given once', 'is kept for ten seconds', /the replies/, [
    ABANDONED,
    'continue metadata.delete(KIND, name)',
    'continue',
  ]),
  rule('a resend comes from the same host and user', WHO, /another user/, [
    ABANDONED,
    'return hexDigest(',
    "user = ''; return hexDigest(",
  ]),
  rule('a resend comes on a connection that was opened after the request', WHO, /an older connection/, [
    ABANDONED,
    'sentAt >= before',
    'false',
  ]),
  rule('a resend is sent before any reply about data', WHO, /after a read/, [
    FLIGHT,
    '!this.hasEnded && this.hasStrayed',
    'false',
  ]),
  rule(
    'a library that resends on any connection of its pool is exempt from those two',
    'of its pool',
    /the reply/,
    [FLIGHT, "this.client.libName.startsWith('go-redis')", 'false'],
  ),
  rule('a reply is given if the keys have not changed since', CHANGED, /a script/, [
    REMEDY,
    '!concerns(each, keys)',
    'true',
  ]),
  rule('otherwise a request runs again if that does no harm', CHANGED, /a lock/, [
    REMEDY,
    'writes.every(isIdempotent)',
    'false',
  ]),
  rule('an addition or a pop gets its reply also after a change', CHANGED, /the others/, [
    REMEDY,
    'ADDS.has(each.entry.name) || TAKES.has(each.entry.name)',
    'false',
  ]),
  rule('an addition that has been undone gets the error', CHANGED, /an addition that is undone/, [
    REMEDY,
    'added.size > 0',
    'false',
  ]),
  rule(
    'the beginning of a pipeline counts as changed if the rest does not follow',
    'as if the rest had not run',
    /the lock/,
    [REMEDY, 'if (isWhole &&', 'if ('],
  ),
  rule('a plain write that comes alone just runs', 'has its whole time to live', /the time to live/, [
    FLIGHT,
    '!isPlain({ entry, args })',
    'true',
  ]),
  rule(
    'a request that equals a write in doubt waits for the word of that proxy',
    'primary later',
    /the reply/,
    [FLIGHT, 'doubts.holds(fingerprint, this.client.lastInteraction)', 'false'],
  ),
  rule(
    'a proxy tells a new primary of the sessions that have just ended',
    'the former primary',
    /the reply/,
    ['proxy/core/departed.ts', 'this.secrets.push(...this.told.splice(0))', ''],
  ),
  rule('a late reply is held back around each whole second', 'has just ended', /the reply/, [
    PATIENCE,
    'sinceMs < TIMEOUT_MS',
    'true',
  ]),
  rule('a proxy that wakes reads before it writes', 'has left meanwhile', /the runs/, [
    PATIENCE,
    'now - this.awakeAt >= PAUSE_MS',
    'false',
  ]),
]
