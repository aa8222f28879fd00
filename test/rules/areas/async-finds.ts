/* The mends of the finds in test/simulation/finds.test.ts. */
import { rowsIn } from '../rows.ts'
import type { Rule } from '../rules.ts'

const FAILOVER = 'sentinel/core/failover/failover.ts'
const FILES = 'server/persistence/files/append-files.ts'
const INFO = 'sentinel/core/monitoring/info.ts'
const PRIMARY = 'server/replication/primary.ts'
const SYNCER = 'server/persistence/aof/aof-syncer.ts'
const WRITER = 'server/persistence/aof/aof-writer.ts'

const NO_LINK = /the replica has its link/
const TWO_REPLICAS = /the replicas that have it: expected '2'/

const mend = rowsIn('simulation/mends.test.ts')

export const rules: Rule[] = [
  mend(
    'a primary at the address of a replica with priority 0 can be chosen',
    /the primary: expected '10.0.1.1'/,
    [INFO, "|| name === 'holdfast_replica_priority'", ''],
  ),
  mend(
    'a primary that has come back as a replica gets its role again if no replica has the data',
    /READONLY/,
    [FAILOVER, 'if (mayBeReinstated(state, master))', 'if (false)'],
  ),
  mend(
    'a promotion is not repeated to another process at the address of the chosen replica',
    /the key: expected \[ ':0'/,
    [INFO, 'promotedRebooted(step, master, inst)', '{}'],
  ),
  mend('a replica whose clock has jumped ahead can be promoted', /READONLY/, [
    INFO,
    'inst.masterLinkSeenAt !== 0',
    'false',
  ]),

  mend('a replica reconnects although its wall clock was set back', NO_LINK, [
    'server/keyspace/keyspace-state.ts',
    'this.setBack += this.now - now',
    '{}',
  ]),
  mend('a replica that is back from a loss of power does not count twice in WAITAOF', TWO_REPLICAS, [
    PRIMARY,
    'other.name !== peer.name',
    'true',
  ]),
  mend('nor does it in a WAIT that ends before its old connection is found dead', TWO_REPLICAS, [
    PRIMARY,
    'other.doubtedAt =',
    '',
  ]),
  mend(
    'a replica that has missed two handovers does not take its primary for one that has lost data',
    NO_LINK,
    ['shared/replication/lineage.ts', 'primary.secondOffset > replica.offset', 'false'],
  ),

  {
    name: 'an append only file that ends in zeros after a loss of power is loaded',
    off: [['server/persistence/aof/aof-reader.ts', 'bytes[end - 1] === 0', 'false']],
    scenario: ['unit/persistence/aof/aof-loader.test.ts', 'are a torn end; zeros before more bytes are data'],
    fails: /neither a command nor an annotation/,
  },
  {
    name: 'a start makes durable the names that a killed process has left',
    off: [[FILES, 'this.files.syncDirectoryNow(each)', '{}']],
    scenario: [
      'unit/node/damage.test.ts',
      'manifest 1 of a rewrite, and then a loss of power, are no damage',
    ],
    fails: /it starts/,
  },
  mend(
    'a write is not confirmed when the file was cut after a failed sync and that cut failed too',
    /the writes in the file: expected 3/,
    [SYNCER, 'if (refusal !== null) return parts.failed(', 'if (false) return parts.failed('],
  ),
  mend(
    'what is being cut off after a failed sync is not confirmed when appendfsync changes',
    /the replies to a lost write/,
    [SYNCER, 'cursor.written = this.durable', ''],
    [SYNCER, 'cursor.rewind(', 'cursor.written = this.durable; cursor.rewind('],
  ),
  mend('a failed sync is repeated with appendfsync no, so that the error ends', /MISCONF/, [
    WRITER,
    '|| (this.failures.sync !== null && !this.always)',
    '',
  ]),
  mend(
    'a loss of power soon after a failed sync leaves no hole in the append only file',
    /the file: expected/,
    [FILES, 'if (this.dropped &&', 'if (false &&'],
  ),
  mend(
    'a short write that is cut off while syncs fail is written again from its beginning',
    /the file has the write/,
    [
      FILES,
      'Math.min(this.synced, length)',
      "Math.min(this.synced, length); if (error === null) return this.file.sync('all', e => this.answer(e, done))",
    ],
  ),
  mend(
    'a failed save is repeated also without changes, so that the server answers PING again',
    /expected '-MISCONF/,
    ['server/persistence/rdb-saver.ts', 'this.lastOk ? this.reachedPoint()', 'true ? this.reachedPoint()'],
  ),
  mend(
    'a shutdown that waits for the first base ends the delay after failed rewrites',
    /the exit code: expected null/,
    ['server/persistence/aof/aof-rewriter.ts', "shuttingDown ? 'shutdown' :", ''],
  ),
  {
    name: 'shutdowns with a handover go on when disks are slow',
    off: [
      [WRITER, 'if (this.flushing?.ends === false) this.endFlush(SUPERSEDED)', ''],
      [WRITER, 'this.flushing?.done(SUPERSEDED)', ''],
    ],
    scenario: [
      'simulation/quorum/restarts.test.ts',
      'when a full sync replaces the file that it is flushing',
    ],
    fails: /expected \[ null, 1 \]/,
  },
]
