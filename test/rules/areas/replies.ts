/* The rules of docs/internals/proxy.md for large replies, requests that hang, and scripts. */
import type { Edit, Rule } from '../rules.ts'

const REFUSALS = 'server/engine/proxied/refusals.ts'
const RECORDER = 'server/engine/proxied/recorder.ts'
const YIELDS = 'server/engine/proxied/yields.ts'

function rule(name: string, file: string, test: string, fails: RegExp, ...off: Edit[]): Rule {
  return { name, off, scenario: [`simulation/proxy/${file}.test.ts`, test], fails }
}

export const rules: Rule[] = [
  rule(
    'a source is logged before any change of its keys',
    'large-replies',
    'keeps its value',
    /the replies/,
    ['server/engine/proxied/spool.ts', 'changes.shownBy(entry, args) <= reply.offset', 'true'],
  ),
  rule(
    "a source precedes its own request's write",
    'large-replies',
    'a replica has the replies that the log only names (RESP2)',
    /the log grows with GET/,
    [RECORDER, 'this.links.ctx.dirty > 0', 'false'],
  ),
  rule(
    'a replica runs a postponed read before its keys change',
    'large-replies',
    'keeps its value after a command',
    /the replies/,
    [YIELDS, 'if (isRead) this.catchUpAll()', ''],
  ),
  rule(
    'a replica runs the postponed reads when its link ends',
    'large-replies',
    'keeps its value after its expiry',
    /the replies/,
    [YIELDS, 'this.catchUpAll() this.link = link', 'this.link = link'],
  ),
  rule(
    'a yield must have the sum that the primary saw',
    'large-replies',
    'other data gives no reply',
    /the replies/,
    ['server/log/recipe.ts', 'if (!value) return null pieces.push(value)', 'pieces.push(value || whole)'],
  ),
  rule(
    'a write waits for earlier replies that the log would lack',
    'large-replies',
    'too large to keep',
    /the replies/,
    [RECORDER, 'this.omitted > acked', 'false'],
  ),
  rule('a write waits rather than log a large reply', 'large-replies', 'without a source', /the log grows/, [
    RECORDER,
    'spool.literalBytes() > LITERAL_MAX',
    'false',
  ]),
  rule(
    'a client gets a reply only when it is whole',
    'large-replies',
    'its memory is freed',
    /the job arrives/,
    ['proxy/core/flow.ts', '? WINDOW / 4 : RECORDED_REPLY_MAX', '? 0 : 0'],
  ),
  rule(
    'a request on which a server is stuck is not run again',
    'suspects',
    'one server (quorum-writes receipt, busy-limit 3000)',
    /servers that hang/,
    [REFUSALS, 'this.named.has(number)', 'false'],
  ),
  rule(
    'a request goes to no third server after two have ended',
    'suspects',
    'goes to no third',
    /servers that end/,
    [REFUSALS, 'number <= this.struckUpTo', 'false'],
  ),
  rule(
    'a script that a client counts on is in the metadata',
    'scripts',
    'knew from SCRIPT EXISTS',
    /the transaction/,
    ['server/scripting/script-copies.ts', 'metadata.set(KIND, name, latin1(body))', ''],
  ),
  rule('a transaction without its script is refused', 'scripts', 'has lost its script', /the transaction/, [
    REFUSALS,
    'isExec && this.lacksScript',
    'false && this.lacksScript',
  ]),
  rule(
    'a connection closes if the primary lacks its answered writes',
    'scenarios',
    'answered write is lost closes',
    /the loss shows/,
    ['server/commands/connection/proxy-attach.ts', 'if (lacksWrites(ctx, wish))', 'if (false)'],
  ),
  rule('WAIT vouches for no write whose place is unknown', 'wait', 'without its note', /what WAIT says/, [
    'proxy/core/outcomes.ts',
    'this.requests.answered > this.replies.notedTo',
    'false',
  ]),
]
