/**
 * The proxy's own connections to all nodes of a cluster, on which it gets their views of it. Each node is
 * polled every second, and also sends its view at once when a primary or a slot's owner changes.
 */
import { DEFAULT_USER } from '../../../shared/acl/users.ts'
import { isLoopback } from '../../../shared/client/local.ts'
import type { Dial } from '../../../shared/ports/dial.ts'
import { RespClient } from '../../../shared/resp/client.ts'
import { WATCH_BYTES_MAX } from '../../../shared/resp/proxy-protocol.ts'
import { type ClusterView, readClusterView } from '../../../shared/resp/proxy-shards.ts'
import { isError, type Reply } from '../../../shared/resp/reply.ts'
import { authRequest } from '../../../shared/resp/request.ts'
import type { Address } from '../../config/directives.ts'
import { isSame } from '../membership.ts'
import type { ProxyPorts } from '../ports.ts'
import type { Census, CensusLink } from './census.ts'
import type { Routes } from './routes.ts'

const LIMITS = { replyBytes: WATCH_BYTES_MAX, requests: 8 }
const ASK_MS = 1000
/** After this long without an answer a node's view no longer counts, and it is dialled again. */
const SILENCE_MS = 3000
/** The timeout for connecting to a host name, which allows for a slow resolver. */
const LOOKUP_MS = 15_000
const NOT_HOLDFAST = "it is Redis or Valkey, and the proxy serves only Holdfast's clusters"
const NO_CLUSTER =
  "it is not in cluster mode; for a primary with sentinels, use 'sentinels' in place of 'shards'"
const NO_LOGIN = "NOAUTH The proxy's own login is missing or wrong; see HOLDFAST_USER and HOLDFAST_PASSWORD"

/** A node's view of the cluster, and the address at which we have reached that node. */
export interface NodeReport {
  readonly address: Address
  /** Whether our connection to it is over loopback. */
  readonly isLocal: boolean
  readonly view: ClusterView
}

interface PolledNode extends CensusLink {
  readonly address: Address
  client: RespClient | null
  /** Our local address on that connection, and the credentials that we have last sent on it. */
  laddr: string
  login: string
  view: ClusterView | null
  askedAt: number
  /** What was last logged about it. */
  problem: string
}

interface Listener {
  /** The command table, which each new connection updates. */
  readonly routes: Routes
  readonly census: Census
  /** What a node is told of this proxy. */
  details(laddr: string): string
  /** Why a view is not of our cluster, or null. */
  objection(view: ClusterView): string | null
  /** A view has changed, or has stopped to count. */
  heard(): void
  now(): number
}

export class NodePoller {
  private nodes: PolledNode[] = []
  private readonly ports: ProxyPorts
  private readonly listener: Listener

  constructor(ports: ProxyPorts, listener: Listener) {
    this.ports = ports
    this.listener = listener
  }

  reports(): NodeReport[] {
    return this.nodes.flatMap(({ address, laddr, view }) =>
      view === null ? [] : [{ address, isLocal: isLoopback(laddr), view }],
    )
  }

  /** Why no node gives us its view; '' if one does, or none has been reached yet. */
  get problem(): string {
    if (this.nodes.some(({ view }) => view !== null)) return ''
    const refusal = this.nodes.find(({ problem }) => /^(it (is|belongs)|NO|WRONG)/.test(problem))
    const { address, problem } = refusal ?? this.nodes[0] ?? {}
    return problem ? `${address!.host}:${address!.port}: ${problem}` : ''
  }

  /** Polls these addresses from now on, and no others. */
  follow(addresses: readonly Address[]): void {
    const isWanted = (node: PolledNode): boolean => addresses.some(each => isSame(each, node.address))
    for (const node of this.nodes) if (!isWanted(node)) this.disconnect(node)
    this.nodes = this.nodes.filter(isWanted)
    for (const address of addresses) {
      if (this.nodes.some(node => isSame(node.address, address))) continue
      const node: PolledNode = {
        address,
        client: null,
        laddr: '',
        login: '',
        view: null,
        askedAt: 0,
        problem: '',
        isUrgent: () => hasSlotsButNotFirst(node.view!),
        send: request => node.client!.ask(request, reply => this.hear(node, reply)),
      }
      this.nodes.push(node)
      this.connect(node)
    }
  }

  /** @param isUrgent clients are waiting, so unreachable nodes are dialled at every tick */
  tick(isUrgent: boolean): void {
    for (const node of this.nodes) {
      const waitedMs = this.listener.now() - node.askedAt
      if (node.client === null) {
        if (isUrgent || waitedMs >= ASK_MS) this.connect(node)
      } else if (this.mayAsk(node)) {
        if (waitedMs >= ASK_MS) this.ask(node)
      } else if (waitedMs > (node.client.isOpen || isIp(node.address) ? SILENCE_MS : LOOKUP_MS))
        this.drop(node, 'it does not answer')
    }
  }

  /** Tells all nodes at once that our details have changed. */
  askAll(): void {
    for (const node of this.nodes) if (this.mayAsk(node)) this.ask(node)
  }

  /** Whether the last poll has been answered. */
  private mayAsk(node: PolledNode): boolean {
    return node.client?.isOpen === true && node.client.pending <= Number(this.listener.census.isAsking(node))
  }

  private connect(node: PolledNode): void {
    const { address } = node
    const dial: Dial = { connect: (_host, _port, events) => this.ports.dial(address, events) }
    node.login = ''
    node.askedAt = this.listener.now()
    node.client = new RespClient(dial, address.host, address.port, LIMITS, {
      opened: laddr => {
        node.laddr = laddr
        this.ask(node)
      },
      pushed: reply => this.hear(node, reply),
      closed: reason => this.drop(node, reason ?? 'it has closed the connection'),
    })
  }

  private ask(node: PolledNode): void {
    const [user, password] = this.ports.logins().server
    const login = JSON.stringify([user, password])
    // AUTH with a user name also succeeds on a node that requires no password yet; without the name it fails.
    const request = authRequest(user || DEFAULT_USER, password)
    // A view that the node sends unasked can arrive in the place of this reply, so it is handled like one.
    if (password !== '' && login !== node.login)
      node.client!.ask(request, reply => this.hear(node, isError(reply) ? '' : reply))
    node.login = login
    const { routes } = this.listener
    if (node.view === null)
      node.client!.ask(['PROXY', 'ROUTES'], reply => isError(reply) || routes.learn(String(reply)))
    node.askedAt = this.listener.now()
    node.client!.ask(['PROXY', 'SHARDS', this.listener.details(node.laddr)], reply => this.hear(node, reply))
  }

  private hear(node: PolledNode, reply: Reply): void {
    if (reply === '' || reply === 'OK') return
    if (typeof reply === 'number') return this.listener.census.heard(node, reply)
    if (isError(reply)) return this.drop(node, explained(reply.error))
    const view = readClusterView(String(reply))
    const objection = view === null ? 'its answer is no view of a cluster' : this.listener.objection(view)
    if (objection !== null) return this.drop(node, objection)
    if (node.view === null && view!.takesCensus) this.listener.census.add(node)
    node.view = view
    node.problem = ''
    this.listener.heard()
  }

  private disconnect(node: PolledNode): void {
    node.client?.destroy()
    node.client = node.view = null
    this.listener.census.remove(node)
  }

  private drop(node: PolledNode, problem: string): void {
    const { address, view } = node
    this.disconnect(node)
    if (problem !== node.problem)
      this.ports.log.warning(`No word from the node at ${address.host}:${address.port}: ${problem}`)
    node.problem = problem
    if (view !== null) this.listener.heard()
  }
}

function hasSlotsButNotFirst({ id, shards }: ClusterView): boolean {
  return shards.some(({ nodes, slots }) => nodes[0]!.id === id && slots.length > 0 && slots[0]![0] > 0)
}

function isIp({ host }: Address): boolean {
  return /^[\d.]+$|:/.test(host)
}

function explained(error: string): string {
  if (/^ERR (unknown command|syntax error)/.test(error)) return NOT_HOLDFAST
  if (error.startsWith('NOAUTH')) return NO_LOGIN
  return error.includes('cluster support disabled') ? NO_CLUSTER : error
}
