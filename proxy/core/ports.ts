/** Everything that a proxy gets from the outside. */
import type { SendBatch } from '../../shared/net/send-batch.ts'
import type { Clock } from '../../shared/ports/clock.ts'
import type { DialEvents } from '../../shared/ports/dial.ts'
import type { Log } from '../../shared/ports/log.ts'
import type { Certificates } from '../../shared/ports/process.ts'
import type { Random } from '../../shared/ports/random.ts'
import type { Timers } from '../../shared/ports/timers.ts'
import type { Transport } from '../../shared/ports/transport.ts'
import type { Address } from '../config/directives.ts'
import type { Logins } from '../config/sentinel-file.ts'

export interface ProxyPorts {
  /** The release of this program. */
  readonly version?: string
  /** The name that it announces for its host. */
  readonly machine?: string
  /** The same for the zone of that host. */
  readonly zone?: string
  /** Those in use, with TLS. */
  certificates?(): Certificates | null
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly log: Log
  readonly batch: SendBatch
  /**
   * Like `Network.dial`, but the transport never keeps the caller's buffer.
   * @param as `anonymous`: with TLS, the proxy shows no certificate. `probe`: it sends nothing, so it needs
   *   no handshake, for which a busy server would have no time
   */
  dial(to: Address, events: DialEvents, as?: 'anonymous' | 'probe'): Transport
  /** The proxy's own, which may change while it runs. */
  logins(): Logins
  exit(code: number): void
}
