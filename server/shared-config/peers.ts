/** Requests to other servers, `REPLCONF SHARED-<verb> <JSON>`, on connections with the login of a replica. */
import { RespClient } from '../../shared/resp/client.ts'
import { type ErrorReply, isError } from '../../shared/resp/reply.ts'
import { authRequest } from '../../shared/resp/request.ts'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { type Address, nameOf } from '../peers/address.ts'
import { parsed, type Schema } from '../peers/schema.ts'
import type { Wiring } from '../replication/wiring.ts'

export type Verb = 'CHANGE' | 'MERGE' | 'INDEX' | 'COMPARE' | 'ELSEWHERE'

/** The peer's error, or one that begins with `NO_ANSWER`. */
export type Answer<Value> = { readonly value: Value } | ErrorReply

export const NO_ANSWER = 'NOANSWER'
/** As Redis, Valkey and earlier releases answer too. */
export const NOT_SHARING = 'ERR Unrecognized REPLCONF option'

const LIMITS = { replyBytes: 64 * 2 ** 20, requests: 65_536 }
/** A link is closed when it has been silent or unused for so long beyond `quorum-timeout`. */
const SILENCE_MS = 5000

interface Link {
  readonly client: RespClient
  readonly waiting: Set<(failure: ErrorReply) => void>
  activeAt: number
}

export class Peers {
  private readonly wiring: Wiring
  private readonly links = new Map<string, Link>()

  constructor(wiring: Wiring) {
    this.wiring = wiring
  }

  addressOf({ ip, tcpPort, tlsPort }: ClusterNode): Address {
    return { host: ip, port: this.wiring.server.store.bool('tls-replication') ? tlsPort : tcpPort }
  }

  /** Calls `answered` once, outside scripts. */
  ask<Value>(
    to: Address,
    verb: Verb,
    body: unknown,
    shape: Schema,
    answered: (answer: Answer<Value>) => void,
  ): void {
    const { wiring } = this
    const name = nameOf(to)
    const link = this.links.getOrInsertComputed(name, () => this.open(to))
    const end = (answer: Answer<Value>): void => {
      link.waiting.delete(end)
      wiring.server.outsideScript(() => answered(answer))
    }
    if (link.waiting.size === 0) link.activeAt = wiring.monotonicMs()
    link.waiting.add(end)
    link.client.ask(['REPLCONF', `SHARED-${verb}`, JSON.stringify(body)], reply => {
      link.activeAt = wiring.monotonicMs()
      const value = typeof reply === 'string' ? parsed<Value>(reply, shape) : null
      end(isError(reply) ? reply : value === null ? { error: `${NO_ANSWER} a malformed reply` } : { value })
      // The login may be repaired on either side.
      if (isError(reply) && /^NO(AUTH|PERM)/.test(reply.error)) this.close(name, reply.error)
    })
  }

  cron(): void {
    const { wiring } = this
    for (const [name, { activeAt }] of this.links) {
      if (wiring.monotonicMs() - activeAt > SILENCE_MS + wiring.server.settings.quorumTimeoutMillis)
        this.close(name, 'it is silent')
    }
  }

  private open(to: Address): Link {
    const { server, world } = this.wiring
    const name = nameOf(to)
    const client = new RespClient(world, to.host, to.port, LIMITS, {
      closed: reason => this.close(name, reason ?? 'the connection was closed'),
    })
    const password = server.store.text('masterauth')
    // If that fails, the next request gets an error.
    if (password !== '') client.ask(authRequest(server.store.text('masteruser'), password), () => {})
    return { client, waiting: new Set(), activeAt: 0 }
  }

  private close(name: string, reason: string): void {
    const link = this.links.get(name)
    this.links.delete(name)
    link?.client.destroy()
    for (const end of link?.waiting ?? []) end({ error: `${NO_ANSWER} ${reason}` })
  }
}
