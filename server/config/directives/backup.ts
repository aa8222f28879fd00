/** Continuous backups. Secrets are in files, so that no command can show them. */
import { directive, type Kind, Refusal } from '../../../shared/config/directive.ts'
import { memory, oneLine, oneOf, text } from '../../../shared/config/kinds.ts'
import { utf8 } from '../../../shared/config/split-args.ts'
import type { ConfigStore } from '../../../shared/config/store.ts'

const SECONDS: Readonly<Record<string, number>> = { '': 1, s: 1, m: 60, h: 3600, d: 86_400 }

export const AUTO = 'auto'
/** The value of `backup-to` with which each server keeps a history in this subdirectory of its `dir`. */
export const LOCAL = 'local'
export const LOCAL_DIRECTORY = 'history'
export const DEFAULT_RETENTION = '7d'
export const DEFAULT_REGION = 'us-east-1'
export const S3_ADDRESSINGS: readonly string[] = ['auto', 'path', 'virtual']
export const S3_AUTHS: readonly string[] = ['file', 'web-identity', 'pod-identity']

/** Of `90`, `90s`, `15m`, `6h` or `7d`; NaN for any other text. */
function secondsIn(duration: string): number {
  const [, number, unit = ''] = /^(\d{1,9})([smhd]?)$/.exec(duration) ?? []
  return Number(number) * SECONDS[unit]!
}

const duration: Kind = {
  word: 'duration',
  many: false,
  parse: ([value]) =>
    secondsIn(value!) > 0 ? [value!] : new Refusal('it must be a time such as 90s, 15m, 6h or 7d'),
  number: ([value]) => secondsIn(value!),
  lines: (value, initial) => oneLine(value[0]!, value, initial),
}

/** Also takes `auto`, which counts as that number. */
function orAuto(kind: Kind, number: number): Kind {
  return {
    ...kind,
    parse: (argv, ...rest) => (argv[0] === AUTO ? [AUTO] : kind.parse(argv, ...rest)),
    number: value => (value[0] === AUTO ? number : kind.number(value)),
    lines: (value, initial) =>
      value[0] === AUTO ? oneLine(AUTO, value, initial) : kind.lines(value, initial),
  }
}

/** This and the next two return why a value is invalid, or null. */
export function checkLocation(value: string): string | null {
  const isBucket = /^s3:\/\/[a-z0-9][a-z0-9._-]{1,61}[a-z0-9](\/[\w=-][\w.=-]*)*\/?$/.test(value)
  if (isBucket || !/^\w+:\/|[\r\n]/.test(value)) return null
  return 'it must be a directory, or s3://bucket/prefix with only letters, digits and . _ - ='
}

export function checkEndpoint(value: string): string | null {
  if (value === '' || (/^https?:\/\/[\w.:[\]-]+(\/[\w./-]*)?$/.test(value) && URL.canParse(value)))
    return null
  return 'it must be a URL such as https://host:9000, without a login'
}

export function checkRegion(value: string): string | null {
  return /^[\w-]{1,64}$/.test(value) ? null : 'it must be a name such as eu-west-1'
}

export const backup = [
  directive({
    name: 'backup-to',
    kind: text({ check: checkLocation }),
    default: AUTO,
    about:
      "where [backups](backups.md) go: `s3://bucket/prefix`, a directory, `local` for the servers' own " +
      'disks, or `""` for none; `auto` is `local` with a `deployment-id` and data files',
  }),
  directive({
    name: 'backup-s3-endpoint',
    kind: text({ check: checkEndpoint }),
    default: '',
    about: "the URL of the store; without it, Amazon's for the region",
  }),
  directive({
    name: 'backup-s3-region',
    kind: text({ check: checkRegion }),
    default: DEFAULT_REGION,
    about: 'the region of the bucket',
  }),
  directive({
    name: 'backup-s3-addressing',
    kind: oneOf(S3_ADDRESSINGS),
    default: 'auto',
    about: '`path` for `host/bucket`, `virtual` for `bucket.host`; `auto` is `path` with an endpoint',
  }),
  directive({
    name: 'backup-s3-auth',
    kind: oneOf(S3_AUTHS),
    default: 'file',
    about: 'where [credentials](backups.md#credentials) come from: `file`, `web-identity` or `pod-identity`',
  }),
  directive({
    name: 'backup-credentials-file',
    kind: text(),
    default: '',
    about: 'the file with the credentials for the bucket',
  }),
  directive({
    name: 'backup-key-file',
    kind: text(),
    default: '',
    about: 'the file with the key that encrypts backups',
  }),
  directive({
    name: 'backup-snapshot-interval',
    kind: duration,
    default: '6h',
    about: 'the longest time between two snapshots for the backup',
  }),
  directive({
    name: 'backup-retention',
    kind: orAuto(duration, secondsIn('1d')),
    default: DEFAULT_RETENTION,
    flags: ['protected'],
    about: 'how far back a restore can go; `auto` for a day, or as much of it as there is room for',
  }),
  directive({
    name: 'backup-max-size',
    kind: orAuto(memory(0), 0),
    default: '0',
    flags: ['protected'],
    about: "the most that a shard's backups take; `auto` goes by the disk, and 0 is no limit for a store",
  }),
  directive({
    name: 'backup-buffer-size',
    kind: memory(2 ** 20),
    default: '128mb',
    about: 'the most memory, outside `maxmemory`, for the log that waits for the store',
  }),
  directive({
    name: 'backup-spool-size',
    kind: memory(0),
    default: '4gb',
    about: 'disk space in `dir` for log not yet in the store, beyond half of `backup-buffer-size`; 0: none',
  }),
]

/** The directives that say where the store is, and how it is reached. */
export const STORE_DIRECTIVES: readonly string[] = backup
  .map(({ name }) => name)
  .filter(name => /-to$|-s3-|-file$/.test(name))

/** `backup-to`, in UTF-8 and with `auto` decided. */
export function backupLocation(setup: Pick<ConfigStore, 'text'>): string {
  const to = setup.text('backup-to')
  if (to !== AUTO) return utf8(to)
  const keepsFiles = setup.text('appendonly') === 'yes' || setup.text('save') !== ''
  return keepsFiles && setup.text('deployment-id') !== '' && setup.text('cache-mode') !== 'yes' ? LOCAL : ''
}

/** Those that are set and have no effect, with the reason. */
export function idleBackupDirectives(store: ConfigStore): [name: string, reason: string][] {
  const to = backupLocation(store)
  const set = backup
    .filter(({ name, initial }) => name !== 'backup-to' && store.text(name) !== initial[0])
    .map(({ name }) => name)
  if (to === '') return set.map(name => [name, 'backup-to is not set'])
  if (to === LOCAL)
    return set.filter(name => STORE_DIRECTIVES.includes(name)).map(name => [name, 'backup-to names no store'])
  if (!to.startsWith('s3://'))
    return set.filter(name => /-s3-|-credentials-/.test(name)).map(name => [name, 'backup-to is a directory'])
  const hasBoth = set.includes('backup-s3-auth') && set.includes('backup-credentials-file')
  return hasBoth ? [['backup-credentials-file', 'backup-s3-auth is not file']] : []
}
