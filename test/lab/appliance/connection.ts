// The lab's own connections to servers and sentinels. They start in the router, so no partition affects them.
import { once } from 'node:events'
import { connect } from 'node:net'
import { type Arg, encodeRequest, RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { until } from '../clock.ts'

/** A connection that is opened again when it has failed. */
export class Connection {
  private readonly address: string
  private readonly port: number
  private readonly patienceMs: number
  private client: RawClient | undefined

  constructor(address: string, port: number, patienceMs = 10_000) {
    this.address = address
    this.port = port
    this.patienceMs = patienceMs
  }

  /** @returns the reply as plain values; an Error for an error reply, and if there is no reply */
  async ask(...request: Arg[]): Promise<unknown> {
    return (await this.askAll([request]))[0]
  }

  /** Asks until the reply is no error. */
  async demand(...request: Arg[]): Promise<unknown> {
    let reply: unknown
    await until(async () => {
      reply = await this.ask(...request)
      return reply instanceof Error ? `${request.slice(0, 3).join(' ')} gets ${reply}` : undefined
    })
    return reply
  }

  /** A pipeline. If the connection fails, the only result is that Error. */
  async askAll(requests: readonly Arg[][]): Promise<unknown[]> {
    try {
      if (this.client === undefined || this.client.closed) {
        const socket = connect(this.port, this.address)
        this.client = new RawClient(socket, this.patienceMs)
        await once(socket, 'connect', { signal: AbortSignal.timeout(this.patienceMs) })
      }
      const { client } = this
      client.write(Buffer.concat(requests.map(encodeRequest)))
      return (await Promise.all(requests.map(() => client.next()))).map(plain)
    } catch (error) {
      this.close()
      return [error]
    }
  }

  close(): void {
    this.client?.close()
    this.client = undefined
  }

  /** The fields of INFO; none without a reply. */
  async info(...sections: string[]): Promise<Record<string, string>> {
    const text = String(await this.ask('INFO', ...sections))
    return Object.fromEntries([...text.matchAll(/^(\w+):(.*)\r$/gm)].map(([, name, value]) => [name, value]))
  }
}

/** Tells a server's error, which begins with a code such as NOREPLICAS, from the failure of a connection. */
export const isErrorReply = ({ message }: Error): boolean => /^[A-Z]+ /.test(message)

/** A flat list of names and values, as sentinels reply. */
export function fields(reply: unknown): Record<string, string> {
  const items = Array.isArray(reply) ? reply : []
  return Object.fromEntries(items.flatMap((name, at) => (at % 2 === 0 ? [[name, items[at + 1]]] : [])))
}
