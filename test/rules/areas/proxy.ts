/* The rules of docs/internals/proxy.md in their order, each followed by its further clauses. */
import { rowsIn } from '../rows.ts'
import type { Rule } from '../rules.ts'

const ATTACH = 'server/commands/connection/proxy-attach.ts'
const LINK = 'server/engine/proxied/proxy-link.ts'
const RECORDER = 'server/engine/proxied/recorder.ts'

const TWICE = /the runs of INCR: expected 2/
const NEVER = /the runs of INCR: expected \+0/
const NO_REPLIES = /the replies: expected \[\]/

const rule = rowsIn('simulation/proxy/safety.test.ts')

export const rules: Rule[] = [
  rule('a trailer is one transaction with its writes', TWICE, [
    RECORDER,
    'this.spool.flush()',
    'this.spool.flush(); links.propagation.commit(); links.propagation.beginBatch()',
  ]),
  rule('a trailer counts only with the end of its transaction', NEVER, [
    'server/log/session-table.ts',
    'this.staged.append(trailer,',
    'this.apply(trailer,',
  ]),
  rule('a trailer has the earlier replies that the proxy may lack', NO_REPLIES, [
    RECORDER,
    'this.replies.trim(this.acked)',
    'this.replies.trim(this.replies.last)',
  ]),
  rule('a write waits until the proxy has the large replies before it', NO_REPLIES, [
    LINK,
    'recorder?.shouldWait(entry)',
    'false',
  ]),
  rule("an attachment ends the session's older connection", TWICE, [ATTACH, 'old?.supersede()', '']),
  rule(
    'a connection ends with its epoch',
    TWICE,
    [LINK, 'this.historyId !== reign.historyId()', 'false'],
    // The server also sends its proxies away while it copies what the other leader has committed.
    ['server/replication/wind-down.ts', 'if (chosen(client))', 'if (chosen(client) && client.link === null)'],
  ),
  rule('the answer waits until the end of the log is committed', NEVER, [
    ATTACH,
    'client.awaited = EVERYTHING',
    '',
  ]),
  rule('a forgotten entry means unknown', TWICE, [ATTACH, '&& completeFrom <= Number(tokenOffset)', '']),
  rule('a resume token holds only in its sync set', /the replies: expected \[ ':1' \]/, [
    ATTACH,
    '&& tokenSet === setId',
    '',
  ]),
  rowsIn('simulation/proxy/trunk.test.ts')(
    'a read waits for the whole transaction of the write that it shows',
    /to deeply equal/,
    ['server/quorum/admission.ts', 'if (this.server.replicationLog.openAt < 0) changes', 'changes'],
  ),
  rule('a missing reply means unknown', TWICE, [ATTACH, 'settled >= (entry?.last ?? 0) &&', '']),
]
