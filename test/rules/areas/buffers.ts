/* The rules of docs/internals/buffers.md. */
import { rowsIn } from '../rows.ts'
import type { Rule } from '../rules.ts'

const THROTTLE = 'server/engine/buffers/throttle.ts'
const SLOW = 'server/engine/buffers/slow-clients.ts'
const OVER = /to be less than/
const DIFFERS = /to deeply equal/

const rule = rowsIn('simulation/proxy/budget.test.ts')

export const rules: Rule[] = [
  rule('a stampede of GETEX through the proxy stays within the budget', OVER, [
    THROTTLE,
    'isFirst && budget.hasRoom(bytes, this.made)',
    'true',
  ]),
  rule('a stampede of pipelines through the proxy stays within the budget', DIFFERS, [
    'server/engine/server.ts',
    'buffers.budget > 0 ?',
    'false ?',
  ]),
  rule('readers of one value at the primary share it, each as it was at its request', DIFFERS, [
    'shared/client/shares.ts',
    '&& Buffer.compare(known.bytes, value) === 0',
    '',
  ]),
  rule('a publisher through the proxy waits for the subscribers of 3 messages of 100000 bytes', OVER, [
    'shared/client/clients.ts',
    '!isWorthIt',
    'true',
  ]),
  rule('readers that are blocked on a stream through the proxy get its entry in turns', OVER, [
    THROTTLE,
    'this.keyWaits.defer()',
    'false',
  ]),
  rule('a monitor through the proxy that does not read is closed and named', DIFFERS, [
    SLOW,
    'this.mustGo(client, backlog)',
    'false',
  ]),
  rule('large requests through the proxy are read a few at a time, past senders that have stopped', OVER, [
    'shared/net/intake.ts',
    'if (waiting.has(sender)) return',
    'return',
  ]),
  rule('the requests that wait for room run although their client has left', DIFFERS, [
    'server/node/sessions.ts',
    'throttle.finish(client)',
    '',
  ]),
  rule('all servers free the replies of a proxy that has died', DIFFERS, [
    'server/engine/proxied/proxy-links.ts',
    'seconds < ABANDONED_S',
    'true',
  ]),
]
