/**
 * Requests to other servers, `REPLCONF <prefix>-<verb> <JSON>`, which are answered with JSON or an error. A
 * server of another release must understand them, so what changes its meaning gets a new verb.
 */

import type { Schema } from '../../shared/replication/schema.ts'
import type { Args } from '../../shared/resp/args.ts'
import { type ErrorReply, isError, type Reply } from '../../shared/resp/reply.ts'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { Wiring } from '../replication/wiring.ts'
import { type Address, nameOf } from './address.ts'
import { LinkPool, NO_ANSWER, PeerLink } from './links.ts'

/** The error is the peer's, or begins with `NO_ANSWER`. */
export type Answer<Value> = { readonly value: Value } | ErrorReply
export type Peer = Address | ClusterNode

/** As Redis and Valkey answer too. */
export const UNKNOWN_VERB = 'ERR Unrecognized REPLCONF'

export interface Protocol<Verb extends string> {
  readonly prefix: string
  readonly verbs: Readonly<Record<Verb, { readonly request: Schema; readonly answer: Schema }>>
  encode(body: unknown): string
  /** Null unless the text fits the schema. */
  decode<Body>(text: string, schema: Schema): Body | null
  readonly replyBytes: number
  /** For one peer. One link pipelines all requests; of several, each has one at a time, and the rest wait. */
  readonly linksMax: number
  /** The flags of a node that is not waited for. */
  readonly downFlags: number
  /** What it means that a peer does not know a verb. */
  readonly unsupported: string
}

interface Request<Verb, Value = never> {
  readonly to: Peer
  readonly verb: Verb
  readonly body: unknown
  /** Added to the deadline. */
  readonly workMs?: number
  /** Sent on the same connection whenever `answered` returns true. */
  readonly next?: Verb
  answered(answer: Answer<Value>): boolean | void
}

/** Whether a peer will give this error to all our requests until an operator acts. */
export function isRefusal(error: string): boolean {
  return /^(NOAUTH|WRONGPASS|NOPERM|ERR unknown command)/.test(error) || error.startsWith(UNKNOWN_VERB)
}

/** The verb of a REPLCONF, if it is a key of the table. */
export function verbIn<Verb extends string>(
  args: Args,
  prefix: string,
  table: Readonly<Record<Verb, unknown>>,
): Verb | undefined {
  return (Object.keys(table) as Verb[]).find(verb => args.argc === 3 && args.is(1, `${prefix}-${verb}`))
}

export class Peers<Verb extends string> {
  private readonly wiring: Wiring
  private readonly protocol: Protocol<Verb>
  private readonly links: LinkPool
  /** Whom each link has last been used for. */
  private readonly users = new WeakMap<PeerLink, Peer>()
  private readonly reserved = new Set<PeerLink>()
  private readonly queues = new Map<Peer, Request<Verb>[]>()

  constructor(wiring: Wiring, protocol: Protocol<Verb>) {
    this.wiring = wiring
    this.protocol = protocol
    const limits = { replyBytes: protocol.replyBytes, requests: 65_536 }
    this.links = new LinkPool(address => new PeerLink(address, wiring, limits))
  }

  nameOf(peer: Peer): string {
    return nameOf(this.addressOf(peer))
  }

  isDown(peer: Peer): boolean {
    return 'ip' in peer && (peer.ip === '' || peer.has(this.protocol.downFlags))
  }

  /** The error of an answer, as part of a sentence. */
  reasonOf(error: string): string {
    if (error.startsWith(NO_ANSWER)) return error.slice(NO_ANSWER.length + 1)
    if (error.startsWith(UNKNOWN_VERB)) return this.protocol.unsupported
    return /^(NOAUTH|WRONGPASS)/.test(error) ? `it refuses masteruser and masterauth (${error})` : error
  }

  /** Calls `answered` once, later, outside scripts. */
  ask<Value>(to: Peer, verb: Verb, body: unknown, answered: (answer: Answer<Value>) => void): void {
    this.submit({ to, verb, body, answered })
  }

  submit<Value>(request: Request<Verb, Value>): void {
    this.queues.getOrInsert(request.to, []).push(request)
    this.dispatch(request.to)
  }

  /** See `LinkPool.tick`. */
  tick(patienceMs: number, unusedMs: number = patienceMs): void {
    for (const [peer, queue] of this.queues) {
      for (const request of this.isDown(peer) ? queue.splice(0) : [])
        this.wiring.server.outsideScript(() => request.answered({ error: `${NO_ANSWER} it is down` }))
      this.dispatch(peer)
    }
    for (const link of this.links.all()) {
      const peer = this.users.get(link)!
      // The peer may be waiting for a third server that is busy.
      if (!link.idle) link.since += this.wiring.server.busyTime.heldUpMs
      if (this.isDown(peer)) link.close('it is down')
      else if (this.nameOf(peer) !== nameOf(link.address)) link.close('it has a new address')
    }
    this.links.tick(this.wiring.monotonicMs(), patienceMs, unusedMs)
  }

  private addressOf(peer: Peer): Address {
    if (!('ip' in peer)) return peer
    const { store } = this.wiring.server
    return { host: peer.ip, port: store.bool('tls-replication') ? peer.tlsPort : peer.tcpPort }
  }

  private dispatch(peer: Peer): void {
    const queue = this.queues.get(peer) ?? []
    for (let lane = 0; lane < this.protocol.linksMax && queue.length > 0; lane++) {
      const link = this.links.to(this.addressOf(peer), lane)
      if (!this.reserved.has(link)) this.send(link, queue.shift()!)
    }
    if (queue.length === 0) this.queues.delete(peer)
  }

  private send(link: PeerLink, request: Request<Verb>): void {
    const { wiring, protocol } = this
    const { to, verb, body, next, workMs = 0 } = request
    this.users.set(link, to)
    if (protocol.linksMax > 1) this.reserved.add(link)
    link.send(['REPLCONF', `${protocol.prefix}-${verb}`, protocol.encode(body)], reply => {
      link.since = wiring.monotonicMs()
      wiring.server.outsideScript(() => {
        if (request.answered(this.answerIn(reply, verb)) === true && next !== undefined) {
          if (link.failure === null) return this.send(link, { ...request, verb: next, body: true })
          request.answered({ error: `${NO_ANSWER} ${link.failure}` })
        }
        this.reserved.delete(link)
        this.dispatch(to)
      })
    })
    if (!link.idle) link.since += workMs
  }

  /** A plain OK stands for true, and an integer for itself. */
  private answerIn(reply: Reply, verb: Verb): Answer<never> {
    if (isError(reply)) return reply
    const { decode, verbs } = this.protocol
    const text = reply === 'OK' ? 'true' : typeof reply === 'number' ? String(reply) : reply
    const value = typeof text === 'string' ? decode<never>(text, verbs[verb].answer) : null
    return value === null ? { error: `${NO_ANSWER} its reply is malformed` } : { value }
  }
}
