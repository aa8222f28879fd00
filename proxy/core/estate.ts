/** What a session leaves to its successor when its deployment has grown to shards. */
import type { Args } from '../../shared/resp/args.ts'
import type { ClientState } from './client-state.ts'

export interface Estate {
  readonly state: ClientState
  /** Requests that the client takes for answered: an open transaction, or CLIENT CACHING. */
  readonly answered: readonly Args[]
  /** Those that have not run, and the beginning of one more. */
  readonly unanswered: readonly Args[]
  readonly incomplete: Uint8Array
  /** How many replies CLIENT REPLY still suppresses. */
  readonly muted: number
}
