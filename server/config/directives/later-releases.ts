/** The directives of Redis 8.12 and Valkey 9.2 for what Holdfast lacks, so that their files load. */
import { type Directive, directive, type Kind } from '../../../shared/config/directive.ts'
import {
  bool,
  integer,
  LONG_MAX,
  oneOf,
  percentOrMemory,
  someOf,
  text,
  UINT_MAX,
  unset,
} from '../../../shared/config/kinds.ts'

const NO_BACKUP = 'there is no command BACKUP; see `backup-to`'
const NO_FORK = 'no save forks'
const UNCOMPRESSED = 'the stream to replicas is not compressed'
const NO_PRIORITY = 'no subnet has priority; peers and tools get in beyond `maxclients`'
const NO_SAMPLES = 'hot keys are counted only after HOTKEYS START'

const idle = (name: string, kind: Kind, initial: string, ignored: string): Directive =>
  directive({ name, kind, default: initial, ignored })

/** Redis takes a level, and Valkey a name. */
const compression = oneOf(
  ['no', 'yes', 'lz4', 'zstd'],
  { 0: 'no' },
  Array.from({ length: 23 }, (_, level) => `${level}`),
)

const clientTypes = someOf('all', [
  ...['replication', 'master', 'replica'].flatMap(name => [name, `${name}-compressed`]),
  'normal',
])

export const laterReleases: Directive[] = [
  ...[
    'hash-min-template-entries',
    'hash-max-template-entries',
    'hash-rdb-load-min-template-entries',
    'hash-rdb-load-max-template-entries',
    'hash-rdb-load-template-disassembly-threshold',
  ].map(name => idle(name, integer(0, LONG_MAX), '0', 'each hash keeps the names of its fields')),
  idle('backup-sealed-ttl', integer(0, LONG_MAX), '0', NO_BACKUP),
  idle('backupdirname', text(), 'backupdir', NO_BACKUP),
  idle('forkless-infrastructure-enabled', bool(), 'no', NO_FORK),
  idle('forkless-policy', text(), 'require-fork', NO_FORK),
  idle('repl-compression', compression, 'no', UNCOMPRESSED),
  idle('repl-compression-max-latency', integer(0), '100', UNCOMPRESSED),
  idle('repl-throttling-enabled', bool(), 'no', 'writers are not slowed for the output buffer of a replica'),
  idle(
    'io-threads-client-types',
    clientTypes,
    'all',
    'the kinds of clients that I/O threads serve are fixed',
  ),
  idle('off-cpu-tracking', bool(), 'yes', 'SLOWLOG GET and INFO report no time off the processor'),
  idle('stream-stats', bool(), 'no', 'INFO has no histograms of streams'),
  idle('bitmap-default-roaring', bool(), 'no', 'a bitmap is always a string'),
  idle('config-rewrite-source-aware', bool(), 'no', 'CONFIG REWRITE writes all values into the main file'),
  idle('priority-subnets', text(), '', NO_PRIORITY),
  idle('priority-preemptive-poll-interval-us', integer(0), '2000', 'no connection is polled before others'),
  idle('maxclients-reserved', integer(0, UINT_MAX), '0', NO_PRIORITY),
  idle('maxmemory-scripts', percentOrMemory(), '0', 'the scripts of EVAL are evicted by their number'),
  idle('cluster-replica-priority', integer(0), '0', 'it does not decide between replicas with equal data'),
  idle('hotkeys-sampling-percentage', integer(1, 100), '1', NO_SAMPLES),
  idle('hotkeys-top-k', integer(0, 1000), '0', NO_SAMPLES),
  idle('hotkeys-window-seconds', integer(1, 300), '1', NO_SAMPLES),
  directive({
    name: 'preload-file',
    kind: unset('the server would start with other data. Put the file into dir, or use holdfast restore'),
    default: '',
    flags: ['immutable'],
    ignored: 'data is loaded only from `dir`, so a value other than the empty one is refused',
  }),
]
