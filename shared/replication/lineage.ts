/**
 * Describes the history that a server's data belongs to, and the amount of that data, from its INFO; and
 * answers the question that both processes have: is a primary that came back behind a replica that followed
 * it?
 *
 * A replica asks it before a returned primary may replace its data (server/replication/lineage-guard.ts), a
 * sentinel before a returned primary may remain one (sentinel/core/monitoring/reboot.ts). Both must reach the
 * same result, so they share the rule.
 */
import { trimEnd } from '../bytes/ascii.ts'

export interface Lineage {
  role: 'master' | 'slave' | ''
  /** The run ID of the process; '' while unknown. */
  runId: string
  uptimeSeconds: number
  loading: boolean
  /** It has started on damaged files. */
  damaged: boolean
  appendOnly: boolean
  /** Number of keys that the process loaded from an RDB file or base, -1 while unknown. */
  loadedKeys: number
  /**
   * The replication ID, '' while unknown; the previous ID, with the first byte, counted from one, that it
   * does not cover.
   */
  id: string
  secondId: string
  secondOffset: number
  /** How many bytes of the history `id` the data includes, -1 while unknown. */
  offset: number
  /** Number of keys in all databases, and of those that expire. */
  keys: number
  volatileKeys: number
}

export function unknownLineage(): Lineage {
  return {
    role: '',
    runId: '',
    uptimeSeconds: 0,
    loading: false,
    damaged: false,
    appendOnly: false,
    loadedKeys: -1,
    id: '',
    secondId: '',
    secondOffset: -1,
    offset: -1,
    keys: 0,
    volatileKeys: 0,
  }
}

/** The names that `noteLineage` needs, as a regular expression. */
export const LINEAGE_FIELDS =
  'role|run_id|uptime_in_seconds|loading|aof_enabled|rdb_last_load_keys_loaded|master_repl\\w+|' +
  'damage_withholds_data|second_repl_offset|db\\d+'

/** Processes one `name:value` line of INFO. */
export function noteLineage(lineage: Lineage, name: string, value: string): void {
  switch (name) {
    case 'role':
      lineage.role = value === 'master' || value === 'slave' ? value : ''
      return
    case 'run_id':
      lineage.runId = value
      return
    case 'uptime_in_seconds':
      lineage.uptimeSeconds = Number(value) || 0
      return
    case 'loading':
      lineage.loading = value === '1'
      return
    case 'damage_withholds_data':
      lineage.damaged = value === '1'
      return
    case 'aof_enabled':
      lineage.appendOnly = value === '1'
      return
    case 'rdb_last_load_keys_loaded':
      lineage.loadedKeys = Number(value) || 0
      return
    case 'master_replid':
      lineage.id = value
      return
    case 'master_replid2':
      lineage.secondId = value
      return
    case 'second_repl_offset':
      lineage.secondOffset = Number(value) || -1
      return
    case 'master_repl_offset':
      lineage.offset = Number(value) || 0
      return
    default:
      if (isDatabase(name)) addDatabase(lineage, value)
  }
}

/** Whether a field of INFO is that of a database. */
export function isDatabase(name: string): boolean {
  return name[0] === 'd' && /^db\d+$/.test(name)
}

/** `keys=10,expires=2,avg_ttl=0` */
function addDatabase(lineage: Lineage, value: string): void {
  lineage.keys += Number(/(?:^|,)keys=(\d+)/.exec(value)?.[1] ?? 0)
  lineage.volatileKeys += Number(/(?:^|,)expires=(\d+)/.exec(value)?.[1] ?? 0)
}

/** The lineage from a whole INFO. */
export function lineageOf(info: string): Lineage {
  const lineage = unknownLineage()
  for (const line of info.split('\n')) {
    const colon = line.indexOf(':')
    if (colon > 0) noteLineage(lineage, line.slice(0, colon), trimEnd(line.slice(colon + 1)))
  }
  return lineage
}

/**
 * How far, in bytes of the replica's history, a primary shares it: Infinity for all of it, -1 when neither
 * knows the other's IDs.
 */
export function sharedOffset(primary: Lineage, replica: Lineage): number {
  if (primary.id === replica.id || primary.id === replica.secondId) return Number.POSITIVE_INFINITY
  if (primary.secondOffset < 0) return -1
  if (primary.secondId === replica.id) return primary.secondOffset - 1
  if (replica.secondOffset < 0 || primary.secondId !== replica.secondId) return -1
  return Math.min(primary.secondOffset, replica.secondOffset) - 1
}

/**
 * Whether a restarted primary lacks data that a replica of the previous process has.
 *
 * If the IDs show where the two histories diverged, that decides. If they do not (the primary started without
 * a file, or from one without a history, like a killed server's append only file), the two offsets cannot be
 * compared. Then a primary that loaded nothing is behind, whatever its clients have written since. Otherwise
 * the numbers of keys decide: of keys without an expiry, because a replica keeps expired keys until its
 * primary deletes them. An append only file is complete up to its last fsync, and clients may have deleted
 * keys since the start, so a primary that has one is behind only when it has less than half.
 */
export function isBehind(primary: Lineage, replica: Lineage): boolean {
  if (primary.role !== 'master' || primary.loading || primary.id === '') return false
  if (replica.id === '' || replica.loading) return false
  if (primary.damaged) return true
  if (replica.keys === 0) return false
  const shared = sharedOffset(primary, replica)
  if (shared >= 0) return replica.offset > shared
  if (primary.keys === 0) return true
  // The replica has missed two promotions: offsets go on, and the last one came after all that it has.
  if (primary.secondOffset > replica.offset) return false
  if (primary.loadedKeys === 0 && !primary.appendOnly) return true
  const wanted = replica.keys - replica.volatileKeys
  return primary.keys - primary.volatileKeys < (primary.appendOnly ? wanted / 2 : wanted)
}
