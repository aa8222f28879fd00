/** The source's connection to a target: an ordinary client, which logs in as a replica would. */
import { type ClientLimits, RespClient } from '../../../shared/resp/client.ts'
import { isError } from '../../../shared/resp/reply.ts'
import { authRequest, type Words } from '../../../shared/resp/request.ts'
import type { ClusterNode } from '../cluster-node.ts'
import type { MigrationParts } from './job.ts'

/** What the target has answered, as text; `isError` if it has refused. */
export type Answered = (line: string, isError: boolean) => void

/** Far more than an export's window of requests, whose replies are a few words. */
const LIMITS: ClientLimits = { replyBytes: 64 * 1024, requests: 1024 }

/** After so long without a reply, it finds out whether the target's host has restarted. */
const NUDGE_MS = 200

export class TargetLink {
  readonly node: ClusterNode
  /** Where the node was when it was dialled. */
  readonly ip: string
  isLost = false
  /** A target without a password refuses AUTH; with any other, the next request fails too. */
  authRefusal = ''
  private waitedMs = 0
  private readonly client: RespClient
  private readonly wake: () => void

  /** `parts.wake` is called after each reply, and at the loss. */
  constructor({ engine, dial, wake }: MigrationParts, node: ClusterNode) {
    const { store } = engine.server
    const [user, password] = [store.text('masteruser'), store.text('masterauth')]
    const port = store.bool('tls-cluster') ? node.tlsPort : node.tcpPort
    this.node = node
    this.ip = node.ip
    this.wake = wake
    this.client = new RespClient(dial, node.ip, port, LIMITS, {
      closed: () => {
        this.isLost = true
        wake()
      },
    })
    const note: Answered = (line, isError) => {
      if (isError) this.authRefusal = ` (AUTH: ${line})`
    }
    if (password !== '') this.ask(note, ...authRequest(user, password))
  }

  /** Number of requests that await their replies. */
  get pending(): number {
    return this.client.pending
  }

  ask(answered: Answered, ...words: Words): void {
    if (this.pending === 0) this.waitedMs = 0
    this.client.ask(words, reply => {
      this.waitedMs = 0
      answered(isError(reply) ? reply.error : String(reply), isError(reply))
      this.wake()
    })
  }

  /** Adds to the time for which a reply has been due, and returns that. */
  wait(elapsedMs: number): number {
    this.waitedMs += elapsedMs
    if (this.waitedMs >= NUDGE_MS) this.client.nudge()
    return this.waitedMs
  }

  destroy(): void {
    this.isLost = true
    this.client.destroy()
  }
}
