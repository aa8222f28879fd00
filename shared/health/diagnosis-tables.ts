/** The figures of a diagnosis as tables of text, for the pages and the terminal. */
import type { BackupRow } from './backups.ts'
import type { Diagnosis } from './diagnosis.ts'
import { CAUSES } from './failovers.ts'
import { count, duration, excerpt, percent, roughly, size } from './words.ts'

export interface Table {
  readonly title: string
  readonly note: string
  readonly columns: readonly string[]
  readonly rows: readonly (readonly string[])[]
}

/** @param cells by the heading of their column */
function table<Row>(
  title: string,
  note: string,
  rows: readonly Row[],
  cells: (row: Row) => Record<string, string>,
): Table {
  const all = rows.map(cells)
  return { title, note, columns: Object.keys(all[0] ?? {}), rows: all.map(row => Object.values(row)) }
}

const whole = (n: number): string => Math.round(n).toLocaleString('en-US')
const ifKnown = (n: number | null, format: (n: number) => string): string => (n === null ? '-' : format(n))
/** The servers' histograms end at a second. */
const percentile = (usec: number): string => (usec < 1e6 ? duration(usec) : '1 s or more')
const moment = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19)}Z`

export function tablesOf(diagnosis: Diagnosis): Table[] {
  const { servers, commands, slow, failovers, showsData } = diagnosis
  const primaries = servers.filter(({ role }) => role === 'primary')
  return [
    table('Load and memory', 'hits and evictions since the start', servers, row => ({
      server: row.server,
      role: row.role,
      'commands/s': ifKnown(row.opsPerSecond, whole),
      CPU: ifKnown(row.cpu, percent),
      'hit rate': row.hits + row.misses === 0 ? '-' : percent(row.hits / (row.hits + row.misses)),
      memory: size(row.usedBytes),
      'of limit': row.limitBytes
        ? `${percent(row.usedBytes / row.limitBytes)} of ${size(row.limitBytes)}`
        : 'no limit',
      evicted: whole(row.evicted),
    })),
    ofCommands('Time by command', 'since the start; percentiles of the worst server', commands),
    table('Slow commands', 'slow by their own work, the last hour first', slow, row => ({
      when: moment(row.at),
      took: duration(row.usec),
      'own work': duration(row.ownUsec),
      server: row.server,
      client: excerpt(row.client) || '-',
      request: excerpt(row.words.join(' ')),
    })),
    ...(showsData ? [...ofClients(diagnosis), ...ofKeys(diagnosis)] : []),
    table('Restorable window', 'of continuous backups', primaries, ({ server, backup }) => ({
      server,
      window: windowOf(backup),
    })),
    table('Failovers', 'that a running server has seen', failovers, row => ({
      when: moment(row.at),
      from: row.from,
      to: row.to,
      'writes stopped': `${row.precision} ${duration(row.stoppedMs * 1000)}`,
      cause: CAUSES[row.cause],
    })),
    ofCommands('Housekeeping', 'commands that servers, sentinels and tools send', diagnosis.housekeeping),
  ]
}

function ofCommands(title: string, note: string, rows: Diagnosis['commands']): Table {
  return table(title, note, rows, row => ({
    command: row.command,
    role: row.role,
    calls: whole(row.calls),
    time: duration(row.usec),
    mean: duration(row.usec / row.calls),
    p50: ifKnown(row.p50Usec, percentile),
    p99: ifKnown(row.p99Usec, percentile),
  }))
}

function ofClients({ clients, users }: Diagnosis): Table[] {
  const cells = (row: Diagnosis['clients'][number]): Record<string, string> => ({
    server: row.server,
    time: percent(row.time),
    'commands/s': whole(row.calls),
    'in/s': size(Math.round(row.bytesIn)),
    'out/s': size(Math.round(row.bytesOut)),
    user: excerpt(row.user),
  })
  const note = "shares of each server's time during the sample"
  return [
    table('Load by client', note, clients, row => ({
      ...cells(row),
      client: excerpt(row.client) || '(others)',
    })),
    table('Load by user', note, users, cells),
  ]
}

function ofKeys({ hotKeys, bigKeys, prefixes, scanned }: Diagnosis): Table[] {
  const among = `among ${count(scanned.keys, 'scanned key')}`
  return [
    table('Hot keys', "sampled shares of each server's commands", hotKeys, row => ({
      server: row.server,
      calls: ifKnown(row.callShare, percent),
      time: percent(row.timeShare),
      traffic: percent(row.trafficShare),
      key: excerpt(row.key),
    })),
    table('Biggest keys', among, bigKeys, row => ({
      server: row.server,
      db: String(row.db),
      type: row.type,
      memory: size(row.bytes),
      key: excerpt(row.key),
    })),
    table('Memory by prefix', among, prefixes, row => ({
      keys: whole(row.keys),
      memory: size(row.bytes),
      share: percent(row.bytes / scanned.bytes),
      prefix: row.prefix || '(none)',
    })),
  ]
}

function windowOf(backup: BackupRow | null): string {
  if (backup === null) return 'none: backup-to is not set'
  const { ageSeconds, windowSeconds } = backup
  if (ageSeconds === null) return 'none yet: waiting for a snapshot'
  const start = windowSeconds === null ? 'a time not known yet' : `${roughly(windowSeconds)} ago`
  return `from ${start} up to ${ageSeconds.toFixed(1)} s ago`
}
