// The lab's own connections to servers and sentinels. They start in the router, so no partition affects them.
import { once } from 'node:events'
import { connect } from 'node:net'
import { type Arg, RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'

const patienceMs = 10_000

/** A connection that is opened again when it has failed. */
export class Connection {
  private readonly address: string
  private readonly port: number
  private client: RawClient | undefined

  constructor(address: string, port: number) {
    this.address = address
    this.port = port
  }

  /** @returns the reply as plain values; an Error for an error reply, and if there is no reply */
  async ask(...request: Arg[]): Promise<unknown> {
    try {
      if (this.client === undefined || this.client.closed) {
        const socket = connect(this.port, this.address)
        this.client = new RawClient(socket, patienceMs)
        await once(socket, 'connect', { signal: AbortSignal.timeout(patienceMs) })
      }
      return plain(await this.client.send(...request))
    } catch (error) {
      this.client?.close()
      this.client = undefined
      return error
    }
  }

  /** The fields of INFO; none without a reply. */
  async info(): Promise<Record<string, string>> {
    const text = String(await this.ask('INFO'))
    return Object.fromEntries([...text.matchAll(/^(\w+):(.*)\r$/gm)].map(([, name, value]) => [name, value]))
  }
}

/** A flat list of names and values, as sentinels reply. */
export function fields(reply: unknown): Record<string, string> {
  const items = Array.isArray(reply) ? reply : []
  return Object.fromEntries(items.flatMap((name, at) => (at % 2 === 0 ? [[name, items[at + 1]]] : [])))
}
