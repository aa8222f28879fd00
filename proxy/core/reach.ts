/**
 * Whether the proxy itself is cut off from the primary, which no sentinel can tell it. Silence proves
 * nothing, since requests may block; so after a while it tries to open a connection.
 */
import type { Transport } from '../../shared/ports/transport.ts'
import type { Address } from '../config/directives.ts'
import type { ProxyPorts } from './ports.ts'

export class Reach {
  /** Set at any sign of the primary. */
  isHeard = true
  private heardAt = 0
  private probe: Transport | null = null
  private readonly ports: ProxyPorts

  constructor(ports: ProxyPorts) {
    this.ports = ports
  }

  /** To be called every second. `primary` is null while nobody needs to know. */
  isLost(primary: Address | null, now: number, patienceMs: number): boolean {
    const hasFailed = this.probe !== null && !this.isHeard
    this.probe?.destroy()
    this.probe = null
    if (this.isHeard || primary === null) this.heardAt = now
    else if (now - this.heardAt > patienceMs / 2)
      this.probe = this.ports.dial(
        primary,
        { opened: () => (this.isHeard = true), data() {}, closed() {} },
        'probe',
      )
    this.isHeard = false
    return hasFailed && now - this.heardAt >= patienceMs
  }
}
