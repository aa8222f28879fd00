/**
 * The proxy's connections to all nodes of a cluster, on which it gets their views. Each node is asked every
 * second, and sends a change of a primary or of a slot's owner at once.
 */
import { DEFAULT_USER } from '../../../shared/acl/users.ts'
import { isLoopback } from '../../../shared/client/local.ts'
import type { Dial } from '../../../shared/ports/dial.ts'
import { RespClient } from '../../../shared/resp/client.ts'
import { type ClusterView, readClusterView, WATCH_BYTES_MAX } from '../../../shared/resp/proxy-shards.ts'
import { isError, type Reply } from '../../../shared/resp/reply.ts'
import { authRequest } from '../../../shared/resp/request.ts'
import type { Address } from '../../config/directives.ts'
import { isSame } from '../membership.ts'
import type { ProxyPorts } from '../ports.ts'
import type { Routes } from './routes.ts'

const LIMITS = { replyBytes: WATCH_BYTES_MAX, requests: 8 }
const ASK_MS = 1000
/** After this long without an answer a node's view no longer counts, and it is dialled again. */
const SILENCE_MS = 3000
/** To connect to a name may take a slow resolver's time. */
const LOOKUP_MS = 15_000
const NOT_HOLDFAST =
  "it is Redis, Valkey or a Holdfast before 0.6.0, and the proxy serves only Holdfast's clusters"
const NO_CLUSTER =
  "it is not in cluster mode; for a primary with sentinels, use 'sentinels' in place of 'shards'"
const NO_LOGIN = "NOAUTH The proxy's own login is missing or wrong; see HOLDFAST_USER and HOLDFAST_PASSWORD"

/** A view, and where it comes from. */
export interface Sighting {
  readonly address: Address
  /** Whether we reach it by loopback. */
  readonly isLocal: boolean
  readonly view: ClusterView
}

interface Watch {
  readonly address: Address
  client: RespClient | null
  /** Our end of that connection, and the login on it as a text. */
  laddr: string
  login: string
  view: ClusterView | null
  askedAt: number
  /** What was last logged about it. */
  problem: string
}

interface Listener {
  /** Learnt anew on each connection. */
  readonly routes: Routes
  /** What a node is told of this proxy. */
  details(laddr: string): string
  /** Why a view is not of our cluster, or null. */
  objection(view: ClusterView): string | null
  /** A view has changed, or has stopped to count. */
  heard(): void
  now(): number
}

export class Watches {
  private watches: Watch[] = []
  private readonly ports: ProxyPorts
  private readonly listener: Listener

  constructor(ports: ProxyPorts, listener: Listener) {
    this.ports = ports
    this.listener = listener
  }

  sightings(): Sighting[] {
    return this.watches.flatMap(({ address, laddr, view }) =>
      view === null ? [] : [{ address, isLocal: isLoopback(laddr), view }],
    )
  }

  /** Why no node gives us its view; '' if one does, or none has been reached yet. */
  get problem(): string {
    if (this.watches.some(({ view }) => view !== null)) return ''
    const refusal = this.watches.find(({ problem }) => /^(it (is|belongs)|NO|WRONG)/.test(problem))
    const { address, problem } = refusal ?? this.watches[0] ?? {}
    return problem ? `${address!.host}:${address!.port}: ${problem}` : ''
  }

  /** From now on these are watched, and no others. */
  follow(addresses: readonly Address[]): void {
    const isWanted = (watch: Watch): boolean => addresses.some(each => isSame(each, watch.address))
    for (const watch of this.watches) if (!isWanted(watch)) watch.client?.destroy()
    this.watches = this.watches.filter(isWanted)
    for (const address of addresses) {
      if (this.watches.some(watch => isSame(watch.address, address))) continue
      const watch: Watch = {
        address,
        client: null,
        laddr: '',
        login: '',
        view: null,
        askedAt: 0,
        problem: '',
      }
      this.watches.push(watch)
      this.connect(watch)
    }
  }

  /** @param isUrgent clients are waiting, so nodes that are away are dialled at each tick */
  tick(isUrgent: boolean): void {
    for (const watch of this.watches) {
      const waitedMs = this.listener.now() - watch.askedAt
      if (watch.client === null) {
        if (isUrgent || waitedMs >= ASK_MS) this.connect(watch)
      } else if (watch.client.isOpen && watch.client.pending === 0) {
        if (waitedMs >= ASK_MS) this.ask(watch)
      } else if (waitedMs > (watch.client.isOpen || isIp(watch.address) ? SILENCE_MS : LOOKUP_MS))
        this.drop(watch, 'it does not answer')
    }
  }

  /** Tells all nodes at once that our details have changed. */
  askAll(): void {
    for (const watch of this.watches) if (watch.client?.isOpen && watch.client.pending === 0) this.ask(watch)
  }

  private connect(watch: Watch): void {
    const { address } = watch
    const dial: Dial = { connect: (_host, _port, events) => this.ports.dial(address, events) }
    watch.login = ''
    watch.askedAt = this.listener.now()
    watch.client = new RespClient(dial, address.host, address.port, LIMITS, {
      opened: laddr => {
        watch.laddr = laddr
        this.ask(watch)
      },
      pushed: reply => this.hear(watch, reply),
      closed: reason => this.drop(watch, reason ?? 'it has closed the connection'),
    })
  }

  private ask(watch: Watch): void {
    const [user, password] = this.ports.logins().server
    const login = JSON.stringify([user, password])
    // With the name it also succeeds while a first password is not demanded yet.
    const request = authRequest(user || DEFAULT_USER, password)
    // The reply may be a view that the node has sent meanwhile.
    if (password !== '' && login !== watch.login)
      watch.client!.ask(request, reply => this.hear(watch, isError(reply) ? '' : reply))
    watch.login = login
    const { routes } = this.listener
    if (watch.view === null)
      watch.client!.ask(['PROXY', 'ROUTES'], reply => isError(reply) || routes.learn(String(reply)))
    watch.askedAt = this.listener.now()
    watch.client!.ask(['PROXY', 'SHARDS', this.listener.details(watch.laddr)], reply =>
      this.hear(watch, reply),
    )
  }

  private hear(watch: Watch, reply: Reply): void {
    if (reply === '' || reply === 'OK') return
    if (isError(reply)) return this.drop(watch, explained(reply.error))
    const view = readClusterView(String(reply))
    const objection = view === null ? 'its answer is no view of a cluster' : this.listener.objection(view)
    if (objection !== null) return this.drop(watch, objection)
    watch.view = view
    watch.problem = ''
    this.listener.heard()
  }

  private drop(watch: Watch, problem: string): void {
    const { address, view } = watch
    watch.client?.destroy()
    watch.client = watch.view = null
    if (problem !== watch.problem)
      this.ports.log.warning(`No word from the node at ${address.host}:${address.port}: ${problem}`)
    watch.problem = problem
    if (view !== null) this.listener.heard()
  }
}

function isIp({ host }: Address): boolean {
  return /^[\d.]+$|:/.test(host)
}

function explained(error: string): string {
  if (/^ERR (unknown command|syntax error)/.test(error)) return NOT_HOLDFAST
  if (error.startsWith('NOAUTH')) return NO_LOGIN
  return error.includes('cluster support disabled') ? NO_CLUSTER : error
}
