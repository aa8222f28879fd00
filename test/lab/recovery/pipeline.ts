// A connection for many requests whose replies have one line each. It only counts them, which is cheap.
import { connect, type Socket } from 'node:net'

interface Server {
  readonly host: { readonly address: string }
  readonly port: number
}

export class Pipeline {
  private readonly server: Server
  private socket: Socket | undefined
  private replies = ''
  private missing = 0
  private resolve: (refusal: string | undefined) => void = () => {}

  constructor(server: Server) {
    this.server = server
  }

  /** One call at a time. @returns the first error, or undefined if all requests have succeeded */
  send(requests: string, count: number): Promise<string | undefined> {
    this.replies = ''
    this.missing = count
    this.socket ??= this.open()
    this.socket.write(requests, 'latin1')
    return new Promise(resolve => {
      this.resolve = resolve
    })
  }

  private open(): Socket {
    return connect({ host: this.server.host.address, port: this.server.port, noDelay: true })
      .on('data', (chunk: Buffer) => {
        this.replies += chunk.toString('latin1')
        for (const byte of chunk) if (byte === 10) this.missing--
        if (this.missing === 0) this.resolve(/^-(.*)/m.exec(this.replies)?.[1])
      })
      .on('error', () => {})
      .on('close', () => {
        this.socket = undefined
        this.resolve('a closed connection')
      })
  }
}
