/**
 * A replica's data while a full sync needs its memory. A copy is given up only when its replacement is whole.
 * So the keys leave the memory only once the files have them, and are loaded again if the sync fails. The
 * log, its history and the files stay as they are, and the server counts as loading until it has one data set
 * or the other: it saves nothing, casts no vote and is not promoted.
 */
import type { Wiring } from './wiring.ts'

/** How long a silent primary is waited for at first. Each timeout doubles that, so a slow one succeeds. */
const PATIENCE_MS = 6000
/** After this long the link tries again without the files: by then the sync may fit, or be a partial one. */
const FILES_WAIT_MS = 30_000

export class FormerData {
  /** The keys are out of the memory, and the sync or their load is under way. */
  isAway = false
  /** What the last sync was put off for, until the keys have left or the link is up. */
  awaits: 'files' | 'turn' | null = null
  /** Set on a standby: whether the other servers of the site can do without our data now. */
  hasTurn: () => boolean = () => true
  private readonly wiring: Wiring
  private putOffAt = 0
  private timeouts = 0
  private wasKnown = false
  private hadKeys = false

  constructor(wiring: Wiring) {
    this.wiring = wiring
  }

  /** Whether the link must not try again yet. */
  get delaysLink(): boolean {
    const { awaits, putOffAt, wiring } = this
    if (awaits === 'turn') return !this.hasTurn()
    return awaits === 'files' && wiring.now() - putOffAt < FILES_WAIT_MS && !wiring.saves.ownFiles.prepare()
  }

  /** The longest silence of the primary in a full sync. Without its keys a server cannot replace that. */
  get patienceMs(): number {
    return this.isAway && this.hadKeys ? PATIENCE_MS * 2 ** this.timeouts : Number.POSITIVE_INFINITY
  }

  timedOut(): void {
    if (this.isAway) this.timeouts++
  }

  /** Whether the keys may be removed now. If so, they have to be. */
  release(): boolean {
    const { history, saves, server } = this.wiring
    this.hadKeys = server.keyspace.keys() > 0
    this.awaits = this.hadKeys ? this.obstacle() : null
    this.putOffAt = this.wiring.now()
    if (this.awaits !== null) return false
    this.isAway = true
    this.wasKnown = history.known
    history.known = false
    server.setLoading(true)
    saves.ownFiles.stopWalks()
    return true
  }

  private obstacle(): FormerData['awaits'] {
    if (!this.wiring.saves.ownFiles.prepare()) return 'files'
    return this.hasTurn() ? null : 'turn'
  }

  /** The primary's data is whole, or its stream continues ours. */
  forget(): void {
    if (this.isAway) this.wiring.server.setLoading(false)
    this.isAway = false
    this.awaits = null
    this.timeouts = 0
  }

  /** The sync has failed. `lost` is called if the keys do not come back. */
  bringBack(lost: () => void): void {
    const { history, saves, server } = this.wiring
    if (!this.isAway) return
    if (!this.hadKeys) return this.resume(this.wasKnown)
    saves.ownFiles.load(outcome => {
      // As after a restart, such data is the beginning of a history of its own.
      if (outcome === 'edited' && !server.damage.withholdsData) history.renew()
      if (outcome === 'same' || outcome === 'edited') return this.resume(this.wasKnown)
      lost()
      this.goOnEmpty()
      // A restart may still make use of them, so they must not be replaced by nothing.
      if (outcome === 'unusable') saves.ownFiles.protect()
      this.resume(false)
    })
  }

  private goOnEmpty(): void {
    const { consensus, history, server } = this.wiring
    server.keyspace.state.events.asOneFlush(() => server.keyspace.flushAll())
    server.metadata.forgetShard()
    server.sessionTable.replace()
    history.renew()
    history.known = false
    consensus.dataReplaced()
    server.replicationLog.reset(0)
  }

  private resume(isKnown: boolean): void {
    const { history, server } = this.wiring
    this.isAway = false
    history.known ||= isKnown && server.divergence.command === null
    server.setLoading(false)
    this.wiring.wake()
  }
}
