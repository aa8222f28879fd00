/**
 * The changes of directives that destroy data. The tools judge by them before they change a file or a server,
 * and a server with a `deployment-id` judges each CONFIG SET. A bare server takes them all, as Redis does.
 */
import { size } from '../../shared/health/words.ts'
import { AUTO, backupLocation } from './directives/backup.ts'
import type { Setup } from './setup.ts'

export interface Contents {
  /** What the fullest server holds against `maxmemory`; infinite if that is unknown. */
  readonly bytes: number
  /** Up to the last one with a key. */
  readonly databases: number
}

export interface Data {
  readonly state: 'new' | 'stopped' | 'running'
  /** May take as long as a start. */
  contents(): Contents
}

export type Change<Facts = Data> = Facts & {
  readonly name: string
  readonly before: Setup
  readonly after: Setup
}

/** The directives, and what their new value would do; false if no harm. */
export type Hazard<Facts> = readonly [names: RegExp, harm: (change: Change<Facts>) => string | false]

/** The end of the error of such a CONFIG SET. `force` is no directive, but is written like one. */
export const NEEDS_FORCE = 'Add "force yes" if you mean it'

const MIB = 2 ** 20

export const LOSSES: readonly Hazard<Data>[] = [
  [/^maxmemory(-policy)?$/, overLimit],
  [/^repl-backlog-size$/, largeBacklog],
  [
    /^ts-retention-policy$/,
    c => fallsBelow(c, 60_000) && 'drop samples within a minute: it counts milliseconds',
  ],
  [/^appendonly$/, c => c.state !== 'new' && !hasLog(c.after) && lossWithoutLog(c)],
  [
    /^save$/,
    c =>
      c.state !== 'new' && !hasLog(c.after) && c.after.text('save') === '' && 'keep no further write on disk',
  ],
  [
    /^shutdown-on-sig(int|term)$/,
    c => !hasLog(c.after) && c.after.text(c.name).includes('nosave') && 'lose the latest writes at each stop',
  ],
  [
    /^(dir|dbfilename|append(file|dir)name)$/,
    c =>
      (c.name === 'dir' || hasLog(c.after) === c.name.startsWith('append')) &&
      c.contents().databases > 0 &&
      'leave the files of the data behind',
  ],
  [
    /^databases$/,
    c =>
      fallsBelow(c, Number.POSITIVE_INFINITY) &&
      c.contents().databases > c.after.number(c.name) &&
      `leave no place for the keys of database ${c.contents().databases - 1}`,
  ],
  [/^backup-(retention|max-size)$/, shorterHistory],
  [
    /^backup-key-file$/,
    c => c.before.text(c.name) !== '' && 'make the backups unreadable unless it has their key',
  ],
]

/** Each is a sentence without its full stop. */
export function harmsOf<Facts>(
  hazards: readonly Hazard<Facts>[],
  before: Setup,
  after: Setup,
  facts: Facts,
): string[] {
  return after.differences(before).flatMap(name =>
    hazards
      .filter(([names]) => names.test(name))
      .flatMap(([, harm]) => harm({ ...facts, name, before, after }) || [])
      .map(harm => `${name} ${after.shown(name) || "''"} would ${harm}`),
  )
}

/** A step towards a sound value is no hazard, even if it does not get there. */
export function fallsBelow(
  { name, before, after }: Change,
  least: number,
  of = (setup: Setup) => setup.limit(name),
): boolean {
  return of(after) < Math.min(least, of(before))
}

function overLimit({ name, before, after, contents }: Change): string | false {
  const limit = after.limit('maxmemory')
  const reach = (setup: Setup) =>
    ['volatile', 'allkeys'].findIndex(keys => setup.text('maxmemory-policy').startsWith(keys))
  const isLower = limit < before.limit('maxmemory')
  const isCause = name === 'maxmemory' ? isLower : !isLower && reach(after) > reach(before)
  if (!isCause || !Number.isFinite(limit)) return false
  const effect = `${reach(after) < 0 ? 'refuse writes' : 'evict keys'}: the limit is ${size(limit)}`
  if (limit < MIB) return `${effect}, which leaves no room for data`
  const { bytes } = contents()
  return (
    bytes > limit &&
    `${effect}, and a server ${Number.isFinite(bytes) ? `uses ${size(bytes)}` : 'may use more'}`
  )
}

/** A cache is always full, so a modest step is no hazard. */
function largeBacklog({ name, before, after, contents }: Change): string | false {
  const limit = after.limit('maxmemory')
  const growth = after.number(name) - before.number(name)
  return (
    growth > limit / 10 &&
    contents().bytes + growth > limit &&
    `take the room of keys: it counts against the ${size(limit)} of maxmemory`
  )
}

function hasLog(setup: Setup): boolean {
  return setup.text('appendonly') === 'yes'
}

/** Stopped servers have a snapshot only if they had save points when they stopped. */
function lossWithoutLog({ before, after, state }: Change): string {
  const saves = (state === 'stopped' ? before : after).text('save') !== ''
  const all = ', and without save points that may be all: first set save, for example to "3600 1"'
  return `lose the writes that no snapshot has${saves ? '' : all}`
}

/** The store is not asked what it has: any lower bound may delete something. */
function shorterHistory(change: Change): string | false {
  const { name, before, after, state } = change
  // The disk is not asked either, so a size that goes by it counts as the one that it has replaced.
  const bound = (setup: Setup) =>
    setup.text(name) === AUTO ? setup.number(name) || 1024 * MIB : setup.limit(name)
  if (state !== 'new' && backupLocation(before) !== '')
    return fallsBelow(change, Number.POSITIVE_INFINITY, bound) && 'delete the backups beyond it for good'
  if (name === 'backup-max-size') return fallsBelow(change, MIB) && 'leave no room for a history'
  return /^\d{1,3}$/.test(after.text(name)) && 'keep hardly any history: without a unit it counts seconds'
}
