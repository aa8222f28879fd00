/**
 * The refused requests and logins for ACL LOG, the latest first; similar ones within a minute are one entry.
 */
import { latin1, latin1Bytes } from '../bytes/text.ts'

type DenialReason = 'database' | 'command' | 'key' | 'channel' | 'auth' | 'tls-cert'
export type DenialContext = 'toplevel' | 'multi' | 'lua'

export interface AclLogEntry {
  count: number
  readonly reason: DenialReason
  readonly context: DenialContext
  /** The command, key, channel or database that was refused; for `auth` the command that tried to log in. */
  readonly object: string
  readonly user: string
  /** The connection, in the format of CLIENT LIST. */
  client: string
  readonly id: number
  /** Wall-clock ms. */
  readonly createdAt: number
  updatedAt: number
}

export type Refused = Pick<AclLogEntry, 'reason' | 'context' | 'object' | 'user' | 'client'>

const SAME_WITHIN_MS = 60_000
/** How many of the latest entries are searched for a similar one. */
const SAME_AMONG = 10
/** A client chooses the names in an entry, and the log is not counted towards maxmemory. */
const NAME_BYTES_MAX = 4096

export class AclLog {
  /** acllog-max-len. */
  most = 128
  readonly entries: AclLogEntry[] = []
  /** Number of refusals by reason. */
  readonly counts: Record<DenialReason, number>
  private nextId = 0

  constructor() {
    this.counts = { database: 0, command: 0, key: 0, channel: 0, auth: 0, 'tls-cert': 0 }
  }

  add(whole: Refused, now: number): void {
    const refused = { ...whole, object: cut(whole.object), user: cut(whole.user) }
    this.counts[refused.reason]++
    const { entries } = this
    const at =
      this.most === 0 ? -1 : entries.slice(0, SAME_AMONG).findIndex(entry => same(entry, refused, now))
    if (at >= 0) {
      const [entry] = entries.splice(at, 1)
      entry!.count++
      entry!.client = refused.client
      entry!.updatedAt = now
      entries.unshift(entry!)
    } else entries.unshift({ ...refused, count: 1, id: this.nextId++, createdAt: now, updatedAt: now })
    entries.length = Math.min(entries.length, this.most)
  }

  /** Removes the entries, but keeps the counts. */
  clear(): void {
    this.entries.length = 0
  }

  /** CONFIG RESETSTAT. */
  resetCounts(): void {
    for (const reason of Object.keys(this.counts) as DenialReason[]) this.counts[reason] = 0
  }
}

/** A copy, because a slice would keep the whole text alive. */
function cut(name: string): string {
  return name.length > NAME_BYTES_MAX ? latin1(latin1Bytes(name.slice(0, NAME_BYTES_MAX))) : name
}

function same(entry: AclLogEntry, refused: Refused, now: number): boolean {
  return (
    entry.reason === refused.reason &&
    entry.context === refused.context &&
    entry.object === refused.object &&
    entry.user === refused.user &&
    Math.abs(now - entry.updatedAt) <= SAME_WITHIN_MS
  )
}
