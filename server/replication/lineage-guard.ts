/**
 * Keeps a replica's data when its own primary comes back without it.
 *
 * A primary that is killed and restarted at once, without a file or with an old one, replies to PSYNC with a
 * full resynchronisation, and Redis's replicas then discard the last copies of the lost data. Here a replica
 * first asks such a primary to describe itself (INFO). While the primary is behind
 * (shared/replication/lineage.ts), the replica accepts nothing from it: it keeps its data and its offset,
 * reports this in INFO (`master_lineage_guard`), where sentinels see it and fail over
 * (sentinel/core/monitoring/reboot.ts), and asks again every second.
 *
 * The guard applies only to a primary that has just restarted at the address that our data came from. It does
 * not refuse a primary that REPLICAOF has named since; nor one that is a replica itself (whose data its own
 * guard kept, or an operator chose); nor one that has been serving for longer than the guard lasts: what
 * clients have written there since is worth more than what it lost.
 *
 * It ends after `replica-lineage-guard-seconds`, at once with any REPLICAOF, and when the primary turns out
 * to have our history. If the primary restarts again, the time starts anew.
 *
 * The default is 20 s. Sentinels do not wait for down-after in this case, because the primary responds: they
 * see the guard and promote a replica within three seconds. 20 s leave time for a sentinel's connection
 * timeout (3 s), a leader that dies after its election (4 s until the next candidate) and a promotion that
 * hangs (5 s).
 */
import { lowerCase } from '../../shared/bytes/ascii.ts'
import type { Log } from '../../shared/ports/log.ts'
import { isBehind, type Lineage, sharedOffset } from '../../shared/replication/lineage.ts'

/** After refusing connections or replying LOADING, a primary counts as just started for this long, ms. */
const STARTING_FRESH_MS = 5000
/** INFO's uptime is the difference of two whole seconds, so it may be too large by this much, ms. */
const UPTIME_ERROR_MS = 1000

/** An address in the form of REPLICAOF's arguments, as the guard and its file store it. */
export function addressOf(host: string, port: number): string {
  return `${lowerCase(host)} ${port}`
}

/** What the guard needs from the server that it guards. */
export interface Guarded {
  /** Directive replica-lineage-guard-seconds; 0 switches the guard off. */
  seconds(): number
  /** In ms. */
  now(): number
  /** The lineage of our own data. */
  lineage(): Lineage
  /** Whether our log contains only keepalives from `offset` on, which change no data. */
  idleSince(offset: number): boolean
}

export class LineageGuard {
  private readonly us: Guarded
  private readonly logger: Log
  /** Address (see `addressOf`) of the primary that our data came from; null when the guard does not apply. */
  private home: string | null
  /**
   * When the last byte of that primary's stream arrived, which proves that it was running; 0: not in this
   * process.
   */
  private heardAt: number
  /** How long we took to load our data, ms; a primary that started at the same time may have been faster. */
  private bootMs: number
  /** When the primary last refused a connection, replied LOADING, or broke a working link. */
  private startingAt: number
  /** Since when the guard has been refusing the primary; 0: it is not. */
  private since: number
  /** Run ID of the refused primary, '' when it did not name one. */
  against: string

  constructor(us: Guarded, logger: Log) {
    this.us = us
    this.logger = logger
    this.home = null
    this.bootMs = 0
    this.heardAt = 0
    this.startingAt = 0
    this.since = 0
    this.against = ''
  }

  // What happens to the link --------------------------------------------------------------------------------

  /** The link is up: our data is this primary's. */
  continued(address: string): void {
    this.home = address
    this.since = 0
  }

  /** The data loaded at start, in `bootMs`, came from that primary; null: unknown. */
  restored(address: string | null, bootMs: number): void {
    this.home = address
    this.bootMs = bootMs
  }

  /** A working link was lost; its last byte arrived at `heardAt`. */
  lost(heardAt: number): void {
    this.heardAt = heardAt
    this.startingAt = this.us.now()
  }

  /** The primary refused the connection or replied LOADING. */
  starting(): void {
    this.startingAt = this.us.now()
  }

  /** An operator or sentinel chose our primary: its data must be accepted. */
  released(): void {
    if (this.since !== 0) this.logger.notice('Lineage guard: ended by REPLICAOF.')
    this.home = null
    this.heardAt = 0
    this.startingAt = 0
    this.since = 0
  }

  // Facts ---------------------------------------------------------------------------------------------------

  /** Address of the primary that our data came from, to be saved in the file. */
  get origin(): string | null {
    return this.home
  }

  get active(): boolean {
    return this.since !== 0
  }

  /** Seconds until the guard gives in. */
  get secondsLeft(): number {
    if (this.since === 0) return 0
    return Math.max(0, Math.ceil((this.since - this.us.now()) / 1000 + this.us.seconds()))
  }

  /** Whether a primary at that address must describe itself before we accept its data. */
  watches(address: string): boolean {
    return this.home === address && this.us.seconds() > 0
  }

  // The decision --------------------------------------------------------------------------------------------

  /** Whether a primary with the lineage `theirs` (from INFO) must not replace our data now. */
  objects(address: string, theirs: Lineage): boolean {
    if (!this.watches(address)) return this.objection(false, address, theirs)
    const ours = this.us.lineage()
    const behind =
      isBehind(theirs, ours) &&
      (theirs.damaged || (this.startedLately(theirs) && !this.onlyLostKeepalives(theirs, ours)))
    return this.objection(behind, address, theirs)
  }

  /**
   * Like `objects`, for a primary that did not reply to INFO: only the history in its reply to PSYNC is
   * known.
   */
  objectsToOffer(address: string, offer: { replid: string; offset: number }): boolean {
    const { replid: id, offset } = offer
    const theirs = { id, offset, runId: '', keys: -1, damaged: false }
    const started = this.active || this.us.now() - this.startingAt <= STARTING_FRESH_MS
    if (!started || !this.watches(address)) return this.objection(false, address, theirs)
    const ours = this.us.lineage()
    const foreign = ours.id !== '' && id !== ours.id && id !== ours.secondId
    const behind = ours.keys > 0 && foreign && (this.active || offset < ours.offset)
    return this.objection(behind, address, theirs)
  }

  private startedLately(theirs: Lineage): boolean {
    if (this.active && theirs.runId === this.against) return true
    const now = this.us.now()
    const uptimeMs = theirs.uptimeSeconds * 1000
    const known = this.heardAt !== 0
    if (known && uptimeMs - UPTIME_ERROR_MS > now - this.heardAt) return false
    const limit = this.us.seconds() * 1000 + (known ? 0 : this.bootMs)
    return uptimeMs <= limit || now - this.startingAt <= STARTING_FRESH_MS
  }

  private onlyLostKeepalives(theirs: Lineage, ours: Lineage): boolean {
    const shared = sharedOffset(theirs, ours)
    return shared >= 0 && shared < ours.offset && this.us.idleSince(shared)
  }

  private objection(behind: boolean, address: string, theirs: Offer): boolean {
    if (!behind) {
      if (this.active) this.logger.notice('Lineage guard: ended, the master has what we have.')
      this.since = 0
      return false
    }
    const now = this.us.now()
    if (!this.active || (theirs.runId !== this.against && theirs.runId !== '')) {
      this.since = now
      this.against = theirs.runId
      this.explain(address, theirs)
    }
    if (theirs.damaged || now - this.since < this.us.seconds() * 1000) return true
    this.logger.warning(
      `Lineage guard: nobody decided in ${this.us.seconds()} seconds (replica-lineage-guard-seconds). ` +
        `Giving in: the data set of MASTER ${shown(address)} replaces ours.`,
    )
    this.home = null
    this.since = 0
    return false
  }

  private explain(address: string, theirs: Offer): void {
    const ours = this.us.lineage()
    const theirKeys = theirs.keys < 0 ? '' : `, ${theirs.keys} keys`
    this.logger.warning(
      `Lineage guard: MASTER ${shown(address)} came back without the data we have from it: it is at ` +
        `${theirs.id}:${theirs.offset}${theirKeys}, we are at ${ours.id}:${ours.offset}, ${ours.keys} ` +
        `keys. Keeping our data set for up to ${this.us.seconds()} seconds ` +
        '(replica-lineage-guard-seconds), so that Sentinel can fail over. To end this now: ' +
        `REPLICAOF ${address} takes the master's data set, REPLICAOF NO ONE makes this server the master.`,
    )
  }
}

/** What is known of the data that a primary offers; `keys` is -1 when unknown. */
type Offer = Pick<Lineage, 'id' | 'offset' | 'keys' | 'runId' | 'damaged'>

function shown(address: string): string {
  return address.replace(' ', ':')
}
