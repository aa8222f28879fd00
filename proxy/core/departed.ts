/**
 * Sessions that have ended while no server could be told: after QUIT, in a blocking command, or between two
 * primaries. Their entries would fill the servers' tables, and push out those of idle clients.
 */
import { SECRET_CHARS } from '../../shared/resp/proxy-protocol.ts'
import { encodeRequest } from '../../shared/resp/request.ts'
import type { Address } from '../config/directives.ts'
import type { Trunks } from './trunks.ts'

const KEPT_MAX = 65_536
/** A connection without a login may send arguments of 16 KiB. */
const PER_REQUEST = 16_384 / SECRET_CHARS

export class Departed {
  private readonly secrets: string[] = []

  add(secret: string): void {
    if (this.secrets.length < KEPT_MAX) this.secrets.push(secret)
  }

  /** Tries once: a table also forgets by itself. */
  report(trunks: Trunks, primary: Address): void {
    if (this.secrets.length === 0 || !trunks.isOpenTo(primary)) return
    const secrets = this.secrets.splice(0)
    trunks.dial(primary, {
      opened(circuit) {
        while (secrets.length > 0) {
          const bytes = encodeRequest(['PROXY', 'FORGET', secrets.splice(-PER_REQUEST).join('')])
          circuit.send(bytes, 0, bytes.length)
        }
        circuit.end()
      },
      data() {},
      closed() {},
    })
  }
}
