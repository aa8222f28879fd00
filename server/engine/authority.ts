/**
 * The one answer to "what is this server now, and what may it do?" (docs/internals/authority.md). It is
 * derived whenever somebody asks, from the role, the data, the quorum, the deployment and the pauses. It
 * saves nothing.
 */
import type { AuthorityState } from '../../shared/replication/authority.ts'
import type { Pauses } from './admission/pauses.ts'
import { type Damage, STARTED_DAMAGED } from './damage.ts'

/**
 * What a server does by itself, outside the checks that a client's request passes.
 *
 * Any server with the role of primary may append to its log, even if it is unconfirmed or fenced: a new
 * leader is confirmed, and an empty server is founded, by what it appends.
 * - `append`: a change of data or metadata. It needs whole data, and waits for every pause, and for a lease
 *   that has lapsed.
 * - `append-setting`: a user, a directive or a script. An operator's CLIENT PAUSE does not delay it.
 * - `append-note`: something that changes no data. It waits only while other servers compare offsets.
 * - `append-admitted`: a keepalive, or a part of a request that is running. It waits for no pause.
 *
 * Only the state `primary` may do what would mislead others if a replaced primary did it.
 * - `write`: like `append`.
 * - `mark`: like `append-note`. A mark tells the backups that the data is current at this time.
 *
 * - `archive`: upload to the store of backups. A replica may, but no primary that is fenced.
 */
type Act = 'append' | 'append-setting' | 'append-note' | 'append-admitted' | 'write' | 'mark' | 'archive'

/** What quorum writes say about a server that has the role of primary. */
interface Mandate {
  /** Whether it leads its sync set, as of the quorum's last step; or needs no sync set. */
  isElected(): boolean
  /** Whether it may serve at this very moment: its lease has not run out, and nothing else holds requests. */
  isConfirmed(): boolean
  /** Whether it has had a lease in its epoch, and has none at this very moment. */
  hasLapsed(): boolean
  /** Why it is not elected or not confirmed. */
  doubt(): string
}

/** The server, as far as this file needs it. */
interface Server {
  readonly loading: boolean
  readonly damage: Damage
  readonly keyspace: { readonly state: { readonly isReplica: boolean } }
  readonly pauses: Pauses
}

const NOT_SET_UP = 'this server is not set up yet'
const NO_MANDATE: Mandate = {
  isElected: () => false,
  isConfirmed: () => false,
  hasLapsed: () => false,
  doubt: () => NOT_SET_UP,
}
const NOT_ADMITTED = (): string => NOT_SET_UP

/**
 * It allows nothing until both `mandate` and `exclusion` are set, so that a forgotten owner cannot let a
 * server act.
 */
export class Authority {
  /** Called with the new state when `review` finds that it has changed. */
  readonly onChange: ((state: AuthorityState) => void)[] = []
  /** Set by `Quorum`. */
  mandate: Mandate = NO_MANDATE
  /** Set by `Deployment`: why the deployment or the site forbids this server to serve data, or null. */
  exclusion: () => string | null = NOT_ADMITTED
  private reviewed: AuthorityState | null = null
  private readonly server: Server

  constructor(server: Server) {
    this.server = server
  }

  /**
   * For a server that holds only a private copy of some keys, and has neither a sync set nor a deployment.
   */
  standAlone(): void {
    this.mandate = { ...NO_MANDATE, isElected: () => true, isConfirmed: () => true }
    this.exclusion = () => null
  }

  get state(): AuthorityState {
    const { mandate, server } = this
    if (server.loading) return 'loading'
    if (this.fence !== null) return 'fenced'
    if (server.keyspace.state.isReplica) return 'replica'
    return mandate.isElected() && mandate.isConfirmed() ? 'primary' : 'unconfirmed'
  }

  /** Why it is fenced or unconfirmed, in the words that clients get; else null. */
  get reason(): string | null {
    const { state } = this
    if (state === 'fenced') return this.fence
    return state === 'unconfirmed' ? this.mandate.doubt() : null
  }

  private get fence(): string | null {
    return this.server.damage.withholdsData ? STARTED_DAMAGED : this.exclusion()
  }

  /** The error for a request that needs data, or null. A fence holds during a load too. */
  get refusal(): string | null {
    const { fence } = this
    return fence === null ? null : `MASTERDOWN ${fence}`
  }

  /**
   * Whether this is a primary with whole data that its sync set, if it needs one, has elected. That is less
   * than the state `primary`, and is for the code that has to work before a fence or a hold can end.
   */
  get leads(): boolean {
    const { damage, keyspace, loading } = this.server
    return !keyspace.state.isReplica && !loading && !damage.withholdsData && this.mandate.isElected()
  }

  /**
   * Whether this leader's lease has run out, as after a freeze. If it has been replaced meanwhile, one more
   * byte in its log would cost it a full sync.
   */
  get hasLapsed(): boolean {
    return this.mandate.hasLapsed()
  }

  may(act: Act): boolean {
    const { damage, keyspace, loading, pauses } = this.server
    const { isReplica } = keyspace.state
    if (loading || this.mandate === NO_MANDATE || this.exclusion === NOT_ADMITTED) return false
    if (act === 'archive') return isReplica || this.fence === null
    if (isReplica || pauses.frozen) return false
    if ((act === 'write' || act === 'mark') && this.state !== 'primary') return false
    if (act === 'append-setting') return !pauses.holdsSettings
    if (act === 'append-note' || act === 'mark') return !pauses.holdsOffset
    return act === 'append-admitted' || (pauses.until === 0 && !damage.withholdsData && !this.hasLapsed)
  }

  /**
   * Tells the listeners if the state has changed. The owner of each fact calls this when it changes the fact,
   * and the cron does for what changes with time alone.
   */
  review(): void {
    const { state } = this
    if (state === this.reviewed) return
    this.reviewed = state
    for (const listener of this.onChange) listener(state)
  }
}
