/**
 * A connection to a server that keys are moved to. It serves one migration at a time and is kept for reuse
 * (`Migrations`).
 */
import { type Dial, REFUSED } from '../../shared/ports/dial.ts'
import { type ClientLimits, RespClient } from '../../shared/resp/client.ts'

/** The current user of the connection. */
export interface TargetUser {
  opened(): void
  /** The connection is closed; `refused`: nothing listens on the port. */
  lost(refused: boolean): void
}

/** A migration sends a request for each key at once, so the arguments of MIGRATE limit their number. */
const LIMITS: ClientLimits = { replyBytes: 64 * 1024, requests: Number.POSITIVE_INFINITY }

export class Target {
  /** `host:port`. */
  readonly name: string
  readonly client: RespClient
  /** The database selected at the target; -1 when unknown. */
  db = -1
  user: TargetUser | null
  /** When the last migration ended, wall-clock ms. */
  idleSince = 0

  /** `onLost` is called when the connection is closed while unused. */
  constructor(dial: Dial, host: string, port: number, user: TargetUser, onLost: (target: Target) => void) {
    this.name = `${host}:${port}`
    this.user = user
    this.client = new RespClient(dial, host, port, LIMITS, {
      opened: () => this.user?.opened(),
      closed: reason => (this.user === null ? onLost(this) : this.user.lost(reason === REFUSED)),
    })
  }
}
