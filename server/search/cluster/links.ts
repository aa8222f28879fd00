/**
 * Connections to the other nodes, with the login and TLS of replication. A query blocks its connection at the
 * other end, so each request has one to itself, and a node gets several.
 */
import { RespClient } from '../../../shared/resp/client.ts'
import { type ErrorReply, isError, type Reply } from '../../../shared/resp/reply.ts'
import { authRequest } from '../../../shared/resp/request.ts'
import { type ClusterNode, NodeFlag } from '../../cluster/cluster-node.ts'
import type { Wiring } from '../../replication/wiring.ts'
import { type Answer, NO_ANSWER } from '../../shared-config/peers.ts'
import { decode, encode, SHAPES, type Verb } from './protocol.ts'

const LIMITS = { replyBytes: 2 ** 29, requests: 2 }
/** For one node. Further requests wait for one of them. */
const LINKS_MAX = 16
const IDLE_MS = 10_000
/** The bus notices a node that is down much sooner. This is for one that hears it, and does not answer us. */
const SILENCE_MS = 30_000
const REFUSED = /^(NOAUTH|WRONGPASS|NOPERM|ERR Unrecognized REPLCONF|ERR unknown command)/

interface Request {
  readonly verb: Verb
  readonly body: unknown
  /** Beyond `SILENCE_MS`. */
  readonly workMs: number
  /** Returns true for MORE, on the same connection. */
  answered(answer: Answer<never>): boolean | void
}

interface Link {
  readonly client: RespClient
  /** That of its node when it was opened. Another node may have it by now. */
  readonly address: string
  request: Request | null
  /** Monotonic ms at which it is closed. */
  endsAt: number
}

interface Pool {
  readonly links: Set<Link>
  readonly queue: Request[]
}

export function isDown(node: ClusterNode): boolean {
  return node.ip === '' || node.has(NodeFlag.pfail | NodeFlag.fail | NodeFlag.noAddress | NodeFlag.handshake)
}

/** Whether a node will give this error to all our requests until an operator acts. */
export function isRefusal(error: string): boolean {
  return REFUSED.test(error)
}

/** An error of `Links.ask`, as part of a sentence. */
export function reasonOf(error: string): string {
  if (error.startsWith(NO_ANSWER)) return error.slice(NO_ANSWER.length + 1)
  if (error.startsWith('ERR Unrecognized REPLCONF')) return 'it is no Holdfast with search'
  return /^(NOAUTH|WRONGPASS)/.test(error) ? `it refuses masteruser and masterauth (${error})` : error
}

export class Links {
  private readonly wiring: Wiring
  private readonly pools = new Map<ClusterNode, Pool>()

  constructor(wiring: Wiring) {
    this.wiring = wiring
  }

  portOf({ tcpPort, tlsPort }: ClusterNode): number {
    return this.wiring.server.store.bool('tls-replication') ? tlsPort : tcpPort
  }

  nameOf(node: ClusterNode): string {
    return `${node.ip}:${this.portOf(node)}`
  }

  /** Calls `answered` later, outside scripts. An error is the node's, or begins with `NO_ANSWER`. */
  ask<Value>(
    node: ClusterNode,
    verb: Verb,
    body: unknown,
    answered: (answer: Answer<Value>) => boolean | void,
    workMs = 0,
  ): void {
    const pool = this.pools.getOrInsertComputed(node, () => ({ links: new Set(), queue: [] }))
    pool.queue.push({ verb, body, workMs, answered })
    this.dispatch(node, pool)
  }

  cron(): void {
    const now = this.wiring.monotonicMs()
    for (const [node, pool] of this.pools) {
      if (isDown(node)) for (const request of pool.queue.splice(0)) this.fail(request, 'it is down')
      for (const link of [...pool.links]) {
        if (isDown(node)) this.close(node, pool, link, 'it is down')
        else if (link.address !== this.nameOf(node)) this.close(node, pool, link, 'it has a new address')
        else if (link.endsAt <= now) this.close(node, pool, link, 'it has not answered in time')
      }
      if (pool.links.size === 0) this.pools.delete(node)
    }
  }

  private dispatch(node: ClusterNode, pool: Pool): void {
    if (pool.queue.length === 0) return
    const idle = pool.links.values().find(({ request }) => request === null)
    const link = idle ?? (pool.links.size < LINKS_MAX ? this.open(node, pool) : null)
    if (link !== null) this.send(node, pool, link, pool.queue.shift()!)
  }

  private send(node: ClusterNode, pool: Pool, link: Link, request: Request): void {
    const { wiring } = this
    link.request = request
    link.endsAt = wiring.monotonicMs() + SILENCE_MS + request.workMs
    link.client.ask(['REPLCONF', `SEARCH-${request.verb}`, encode(request.body)], reply =>
      wiring.server.outsideScript(() => {
        if (link.request !== request) return
        const answer = answerIn(reply, request.verb)
        if (request.answered(answer) === true)
          return this.send(node, pool, link, { ...request, verb: 'MORE', body: true })
        link.request = null
        link.endsAt = wiring.monotonicMs() + IDLE_MS
        // The login may be repaired on either side.
        if ('error' in answer && isRefusal(answer.error)) this.close(node, pool, link, '')
        else this.dispatch(node, pool)
      }),
    )
  }

  private open(node: ClusterNode, pool: Pool): Link {
    const { server, world } = this.wiring
    const client = new RespClient(world, node.ip, this.portOf(node), LIMITS, {
      closed: reason => this.close(node, pool, link, reason ?? 'the connection was closed'),
    })
    const link: Link = { client, address: this.nameOf(node), request: null, endsAt: 0 }
    const password = server.store.text('masterauth')
    // If that fails, the request gets an error.
    if (password !== '') client.ask(authRequest(server.store.text('masteruser'), password), () => {})
    pool.links.add(link)
    return link
  }

  private close(node: ClusterNode, pool: Pool, link: Link, reason: string): void {
    const { request } = link
    link.request = null
    link.client.destroy()
    pool.links.delete(link)
    if (request !== null) this.fail(request, reason)
    this.dispatch(node, pool)
  }

  private fail(request: Request, reason: string): void {
    this.wiring.server.outsideScript(() => request.answered({ error: `${NO_ANSWER} ${reason}` }))
  }
}

/** A plain OK stands for true. */
function answerIn(reply: Reply, verb: Verb): { value: never } | ErrorReply {
  if (isError(reply)) return reply
  const value =
    typeof reply === 'string'
      ? decode<never>(reply === 'OK' ? 'true' : reply, SHAPES[verb].answer)
      : undefined
  return value === undefined ? { error: `${NO_ANSWER} its reply is malformed` } : { value }
}
