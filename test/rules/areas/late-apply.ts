/* The short way of a write (docs/internals/quorum.md). */
import { rowsIn } from '../rows.ts'
import type { Rule } from '../rules.ts'

const ACK = 'server/quorum/member-ack.ts'
const LATE = 'server/replication/late-apply.ts'
const LINK = 'server/replication/primary-link.ts'
const OUTBOX = 'server/engine/outbox.ts'
const WRITES = 'server/replication/plain-writes.ts'

const WAITS = /a client waits for a write that has arrived/

const rule = rowsIn('simulation/quorum/late-apply.test.ts')

export const rules: Rule[] = [
  rule('confirms a write from its file, and applies it later', /applied before the ACK/, [
    LATE,
    'n > READ_MAX',
    'true',
  ]),
  rule('shows a reader what it has confirmed', /a confirmed write is missing/, [
    'server/scheduler/turns.ts',
    'const isAlone = !this.open && this.startAlone() this.engine.receive(client, chunk, n)',
    'const { owed } = this; this.owed = null; const isAlone = !this.open && this.startAlone(); ' +
      'this.engine.receive(client, chunk, n); owed?.()',
  ]),
  rule('logs no half of a transaction', /ends within a transaction/, [
    WRITES,
    'return !inTransaction',
    'return true',
  ]),
  rule('keeps a command that it does not know out of its file', /an unknown command is logged/, [
    WRITES,
    'if (entry === null || !entry.takes(args.argc)) return false',
    'if (entry === null) return this.at === n',
  ]),
  rule('for a client that waits for a key', WAITS, [LATE, '!engine.waiting.idle', 'false']),
  rule('for a client that monitors', WAITS, [LATE, 'server.monitors.size > 0', 'false']),
  rule('for a client that tracks keys', WAITS, [LATE, 'server.tracking.size > 0', 'false']),
  rule('for a client that has turned on notifications', WAITS, [
    LATE,
    "server.settings.notifyKeyspaceEvents !== ''",
    'false',
  ]),
  rule('for a client that reads', WAITS, [
    LATE,
    'server.confirmation.commit.readers !== Readers.none',
    'false',
  ]),
  rule('passes a write on to its own replica at once', /a replica waits for a write/, [
    LINK,
    '!this.around.hasReplicas()',
    'true',
  ]),
  rule('applies nothing while its writes are paused', /changes during a pause/, [
    LINK,
    '!this.isHeld &&',
    '',
  ]),
  rule('ends its link at once, and a full sync mends it', /a diverged replica follows/, [
    LINK,
    'this.late !== null &&',
    'false &&',
  ]),
  rule('does not keep the confirmed writes after it from being applied', /lacks a write that the file has/, [
    'server/replication/stream-applier.ts',
    '!isLogged && server.divergence',
    'server.divergence',
  ]),
  rule('lets a large request in when an ACK has made room for it', /waits for the next turn/, [
    'server/engine/buffers/budget.ts',
    'if (isBehind) commit.watch()',
    '',
  ]),
  rule('stays out of the file of one that would panic at it', /every start would panic/, [
    LATE,
    "&& !divergence.panics('primary') && !divergence.panics('file')",
    '',
  ]),
  rule('needs one turn for a write, and none for its ACK', /turns for 100 writes/, [
    ACK,
    'repetition === null ||',
    'true ||',
  ]),
  rule('takes no repeated ACK from a user that has lost its rights', /confirmed without a member/, [
    ACK,
    '!peer.knowsQuorum',
    'false',
  ]),
  rule('takes no ACK from within another request', /counts as an ACK/, [
    ACK,
    '!replication.wiring.engine.isBetweenRequests(client)',
    'false',
  ]),
  rule('before its file with quorum writes', /whether the file had the write/, [
    OUTBOX,
    'const goesFirst = confirmation.commit.isEnforced',
    'const goesFirst = false',
  ]),
  rule('after its file without them', /whether the file had the write/, [
    OUTBOX,
    'const goesFirst = confirmation.commit.isEnforced',
    'const goesFirst = true',
  ]),
]
