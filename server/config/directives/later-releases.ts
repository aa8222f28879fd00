/**
 * The directives of Redis 8.10 and Valkey 9.2 that only tune what Holdfast lacks, so that their files load.
 * Those that would load other data or protect something, such as `preload-file`, stay unknown.
 */
import { type Directive, directive } from '../../../shared/config/directive.ts'
import { bool, integer, LONG_MAX, text } from '../../../shared/config/kinds.ts'

const NO_BACKUP = 'there is no command BACKUP; see `backup-to`'
const NO_FORK = 'no save forks'

const count = (name: string, ignored: string): Directive =>
  directive({ name, kind: integer(0, LONG_MAX), default: '0', ignored })

export const laterReleases: Directive[] = [
  ...[
    'hash-min-template-entries',
    'hash-max-template-entries',
    'hash-rdb-load-min-template-entries',
    'hash-rdb-load-max-template-entries',
    'hash-rdb-load-template-disassembly-threshold',
  ].map(name => count(name, 'each hash keeps the names of its fields')),
  count('backup-sealed-ttl', NO_BACKUP),
  directive({ name: 'backupdirname', kind: text(), default: 'backupdir', ignored: NO_BACKUP }),
  directive({ name: 'forkless-infrastructure-enabled', kind: bool(), default: 'no', ignored: NO_FORK }),
  directive({ name: 'forkless-policy', kind: text(), default: 'require-fork', ignored: NO_FORK }),
]
