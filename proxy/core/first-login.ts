/**
 * Whether the proxy has ever logged in to a primary. Until then it has only heard a name, and may lack the
 * route, the transport or the password. Later failures do not count, because it holds clients through them.
 */
import type { Dial } from '../../shared/ports/dial.ts'
import { RespClient } from '../../shared/resp/client.ts'
import { isError, type Reply } from '../../shared/resp/reply.ts'
import { authRequest } from '../../shared/resp/request.ts'
import type { Address } from '../config/directives.ts'
import type { ProxyPorts } from './ports.ts'

const LIMITS = { replyBytes: 4096, requests: 1 }
const RETRY_MS = 1000
/** It includes a slow resolver's time. */
const PATIENCE_MS = 15_000
/** The server needs no login, or the proxy has none and leaves that to its clients. */
const HARMLESS = /without any password|no password is set|^(NOAUTH|NOPERM|LOADING|BUSY|MASTERDOWN)/

export class FirstLogin {
  /** Null once it has succeeded. */
  obstacle: string | null = 'it has not logged in to the primary yet'
  private client: RespClient | null = null
  private tried: Address | null = null
  private dueAt = 0
  private readonly ports: ProxyPorts
  private readonly succeeded: () => void

  constructor(ports: ProxyPorts, succeeded: () => void) {
    this.ports = ports
    this.succeeded = succeeded
  }

  /** Tries another primary at once, and the same one again when that is due. */
  tick(primary: Address | null, now: number): void {
    if (this.obstacle === null || primary === null || (primary === this.tried && now < this.dueAt)) return
    this.client?.destroy()
    this.tried = primary
    this.dueAt = now + PATIENCE_MS
    const end = (problem: string | null): void => {
      const obstacle =
        problem && `it cannot log in to the primary ${primary.host}:${primary.port}: ${problem}`
      this.client!.destroy()
      this.dueAt = now + RETRY_MS
      if (obstacle !== null && obstacle !== this.obstacle)
        this.ports.log.warning(`The proxy is not ready, because ${obstacle}`)
      this.obstacle = obstacle
      if (obstacle === null) this.succeeded()
    }
    const dial: Dial = { connect: (_host, _port, events) => this.ports.dial(primary, events) }
    const [user, password] = this.ports.logins().server
    this.client = new RespClient(dial, primary.host, primary.port, LIMITS, {
      closed: reason => end(reason ?? 'it has closed the connection; does only one side use TLS?'),
    })
    this.client.ask(password === '' ? ['PING'] : authRequest(user, password), (reply: Reply) =>
      end(isError(reply) && !HARMLESS.test(reply.error) ? reply.error : null),
    )
  }
}
