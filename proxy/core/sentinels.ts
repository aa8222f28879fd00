/**
 * What one site's sentinels say. All are asked every second, and at once when one announces a change. The
 * answer with the highest epoch counts, so the proxy moves with the first sentinel that does.
 * In a deployment with an ID, the sentinels that they name are asked too (membership.ts).
 */

import { NODE_USER } from '../../shared/acl/node-user.ts'
import type { Dial } from '../../shared/ports/dial.ts'
import {
  type Briefing,
  compareSites,
  type ProxyDetails,
  type ProxyReport,
  readBriefing,
  type SiteBriefing,
} from '../../shared/replication/briefing.ts'
import { STUCK_EVENT } from '../../shared/replication/hello.ts'
import { RespClient } from '../../shared/resp/client.ts'
import { isError, type Reply } from '../../shared/resp/reply.ts'
import { authRequest } from '../../shared/resp/request.ts'
import type { Address } from '../config/directives.ts'
import { isSame, type Membership } from './membership.ts'
import type { ProxyPorts } from './ports.ts'

const LIMITS = { replyBytes: 1 << 20, requests: 64 }
const ASK_MS = 1000
/** After this long without an answer a sentinel's view no longer counts, and it is dialled again. */
const SILENCE_MS = 3000

interface View extends Address {
  readonly epoch: number
  readonly runId: string
  readonly isDown: boolean
  readonly at: number
  readonly briefing: Briefing | null
}

interface Watch {
  readonly address: Address
  /** For requests and for news; none while it is not connected. */
  clients: RespClient[]
  /** Our end of them. */
  laddr: string
  /** The logins that we had when we last logged in there, as a text. */
  logins: string
  /** The attempts in a row that it has refused. */
  refusals: number
  /** What it was last told on them; null unless it has our deployment's ID. */
  reported: ProxyReport | null
  view: View | null
  askedAt: number
  heardAt: number
  /** What was last logged about it. */
  problem: string
}

export interface SentinelsListener {
  report(): ProxyReport
  details(): ProxyDetails
  /** Further addresses, for when none answers. */
  neighbours(): readonly Address[]
  /** One has answered, and `choice` may have changed. */
  heard(): void
  /** A configured one is of the other site, which has that ID. */
  metPartner(address: Address, id: string): void
  metCluster(): void
  /** The address is the same, but the process there may be another. */
  restarted(): void
  /** A server is stuck on that request of some proxy's session. */
  stuck(tag: number, number: number): void
}

export class Sentinels {
  /** The last answer that we could go by. */
  choice: View | null = null
  configured: readonly Address[] = []
  /** '' for the only one that they monitor or, among several, for `likelyName`. */
  name = ''
  likelyName = ''
  readonly membership: Membership
  private watches: Watch[] = []
  private neighbours: readonly Address[] = []
  private readonly ports: ProxyPorts
  private readonly listener: SentinelsListener

  constructor(membership: Membership, ports: ProxyPorts, listener: SentinelsListener) {
    this.membership = membership
    this.ports = ports
    this.listener = listener
  }

  get connected(): number {
    return this.views().length
  }

  /** Whether we would miss a failover because of our login. */
  get refuseLogin(): boolean {
    return this.watches.some(({ refusals }) => refusals > 0) && this.connected === 0
  }

  /** Whether all that answer take the primary for down. */
  get isDown(): boolean {
    return this.connected > 0 && this.views().every(({ isDown }) => isDown)
  }

  /** Whether one still says that `choice` is up. */
  get isSure(): boolean {
    const { choice } = this
    return choice !== null && this.views().some(view => isSame(view, choice) && !view.isDown)
  }

  /** Whether most of those that answer say so. */
  tellOf(halt: SiteBriefing['halt']): boolean {
    const views = this.views()
    return 2 * views.filter(({ briefing }) => briefing?.site?.halt === halt).length > views.length
  }

  /** Whether all of them answer, and vouch for a primary of an earlier site epoch. */
  areAllBefore(site: Briefing['site']): boolean {
    const briefings = this.views().map(({ briefing }) => briefing)
    const listed = this.membership.briefing?.sentinels.length ?? Number.POSITIVE_INFINITY
    if (new Set(briefings.map(each => each?.id)).size < Math.max(1, listed)) return false
    return briefings.every(each => each?.vouches && compareSites(each.site, site) < 0)
  }

  close(): void {
    for (const client of this.watches.splice(0).flatMap(({ clients }) => clients)) client.destroy()
  }

  /** @param isUrgent clients are waiting, or there is no primary */
  tick(isUrgent: boolean): void {
    const now = this.now()
    this.review(now)
    for (const watch of this.watches) {
      const isAsked = watch.clients.length > 0 && watch.clients[0]!.pending > 0
      if (isAsked && now - watch.heardAt > SILENCE_MS) this.drop(watch, 'it does not answer')
      if (isAsked || (!isUrgent && now - watch.askedAt < ASK_MS)) continue
      if (watch.clients.length === 0) this.connect(watch)
      this.logIn(watch, watch.clients.slice(0, 1))
      this.ask(watch)
    }
  }

  /** Tells the sentinels at once if our state has changed. */
  reportChange(): void {
    const state = this.listener.report()
    for (const watch of this.watches) if ((watch.reported ?? state) !== state) this.ask(watch)
  }

  /** The configured ones stay, because such an address may stand for any sentinel. */
  private review(now: number): void {
    const views = this.views(now)
    const { briefing } = this.membership
    if (views.length === 0) this.neighbours = this.listener.neighbours()
    const given = [...this.configured, ...this.neighbours]
    const isGiven = ({ address }: Watch): boolean => given.some(each => isSame(each, address))
    const reached = this.watches
      .filter(each => isGiven(each) && each.reported !== null)
      .map(({ view }) => view?.briefing?.id)
    const wanted = [...given, ...(briefing?.sentinels.filter(({ id }) => !reached.includes(id)) ?? [])]
    const gone = this.watches.filter(({ address }) => !wanted.some(each => isSame(each, address)))
    for (const client of gone.flatMap(({ clients }) => clients)) client.destroy()
    this.watches = this.watches.filter(watch => !gone.includes(watch))
    for (const { host, port } of wanted) {
      const address = { host, port }
      if (this.watches.some(watch => isSame(watch.address, address))) continue
      this.watches.push({
        address,
        clients: [],
        laddr: '',
        logins: '',
        refusals: 0,
        reported: null,
        view: null,
        askedAt: 0,
        heardAt: 0,
        problem: '',
      })
    }
  }

  private now(): number {
    return this.ports.clock.monotonicUs() / 1000
  }

  /** Those that count, one of each sentinel. */
  private views(now: number = this.now()): View[] {
    const views = new Map<unknown, View>()
    for (const { address, view } of this.watches) {
      if (view !== null && view.at > now - SILENCE_MS && this.membership.believes(address, view.briefing))
        views.set(view.briefing?.id ?? view, view)
    }
    return [...views.values()]
  }

  private connect(watch: Watch): void {
    const { address } = watch
    const dial: Dial = { connect: (_host, _port, events) => this.ports.dial(address, events) }
    const open = (): RespClient =>
      new RespClient(dial, address.host, address.port, LIMITS, {
        opened: laddr => (watch.laddr = laddr),
        pushed: message => this.hear(watch, message),
        closed: reason => this.drop(watch, reason ?? 'it has closed the connection'),
      })
    watch.clients = [open(), open()]
    watch.logins = ''
    this.logIn(watch, watch.clients)
    watch.heardAt = this.now()
    watch.clients[1]!.ask(['SUBSCRIBE', '+switch-master', '+promoted-slave', '+reboot'], () => {})
    // Apart, because its user may have been allowed only those.
    watch.clients[1]!.ask(['SUBSCRIBE', STUCK_EVENT], () => {})
  }

  /** Also on open connections, so that the sentinel can tell a rotation that we have the new password. */
  private logIn(watch: Watch, clients: readonly RespClient[]): void {
    const { sentinel, server } = this.ports.logins()
    const logins = JSON.stringify([sentinel, server])
    if (logins === watch.logins) return
    watch.logins = logins
    // The nodes' secret stays as it is in a rotation that a host misses.
    const [user, password] = watch.refusals % 2 === 1 && server[0] === NODE_USER ? server : sentinel
    // A sentinel may need none; if it does, the next request fails.
    if (password === '') return
    for (const client of clients)
      client.ask(authRequest(user, password), reply => {
        const isOpen = isError(reply) && reply.error.includes('without any password')
        if (isOpen && client === watch.clients[0]) client.ask(authRequest('default', password), () => {})
      })
  }

  private hear(watch: Watch, message: Reply): void {
    const [kind, channel, text] = Array.isArray(message) ? message : []
    if (kind !== 'message' || channel !== STUCK_EVENT) return this.ask(watch)
    const [tag = 0, number = 0] = String(text).split(':').map(Number)
    this.listener.stuck(tag, number)
  }

  private drop(watch: Watch, problem: string): void {
    const { host, port } = watch.address
    for (const client of watch.clients.splice(0)) client.destroy()
    if (problem !== watch.problem)
      this.ports.log.warning(`No word from the sentinel at ${host}:${port}: ${problem}`)
    watch.problem = problem
    if (/^NO(AUTH|PERM)/.test(problem)) watch.refusals++
    watch.reported = null
  }

  private ask(watch: Watch): void {
    const client = watch.clients[0]!
    watch.askedAt = this.now()
    if (this.name === '') return this.askName(watch)
    // The leader of a failover names the new primary in the second reply first.
    const requests = ['MASTER', 'GET-MASTER-ADDR-BY-NAME'].map(verb => ['SENTINEL', verb, this.name])
    let fields: Reply = null
    let briefing: Briefing | null = null
    const reports = watch.reported !== null
    if (reports) {
      watch.reported = this.listener.report()
      const report = this.membership.report(this.name, watch.laddr, watch.reported)
      report.push(JSON.stringify({ ...this.listener.details(), url: this.membership.url(watch.laddr) }))
      client.ask(report, reply => {
        briefing = readBriefing(reply)
      })
    }
    client.askAll(requests, (reply, index) => {
      const field = fieldsOf(fields)
      // A passive site may know no primary.
      const namesNone = reply === null && field('site-role') !== ''
      const words = namesNone ? [field('ip'), field('port')] : reply
      if (!Array.isArray(words)) this.explain(watch, reply)
      else if (index === 0) fields = reply
      else if (fields !== null) {
        if (this.passesOn(watch, field) || !this.identify(watch, field('deployment-id'), reports)) return
        this.heard(watch, {
          host: String(words[0]),
          port: Number(words[1]),
          epoch: briefing?.site?.isActive === false ? 0 : Number(field('config-epoch')) || 0,
          runId: field('runid'),
          isDown: field('flags').includes('s_down'),
          at: this.now(),
          briefing: briefing && namesNone ? { ...briefing, vouches: false } : briefing,
        })
        this.listener.heard()
        this.reportChange()
      }
    })
  }

  /** Whether it is a configured one of the other site, which we stop asking. */
  private passesOn({ address }: Watch, field: (name: string) => string): boolean {
    const { configured, membership } = this
    if (membership.id === '' || field('site-partner') !== membership.id) return false
    this.configured = configured.filter(each => !isSame(each, address))
    if (this.configured.length === configured.length) return false
    this.listener.metPartner(address, field('deployment-id'))
    return true
  }

  /** Whether its answer can be used. One with an ID is first asked again, with our report. */
  private identify(watch: Watch, id: string, hasReported: boolean): boolean {
    const { configured, membership } = this
    const isOurs = id === '' ? membership.believes(watch.address, null) : membership.accepts(id)
    if (!isOurs && this.connected === 0 && configured.some(each => isSame(each, watch.address)))
      membership.startOver()
    if (!membership.accepts(id)) {
      watch.view = null
      this.drop(watch, `it belongs to the deployment ${id}`)
      return false
    }
    if (id === '') watch.reported = null
    else if (watch.reported === null) {
      watch.reported = this.listener.report()
      this.ask(watch)
    }
    return id === '' || hasReported
  }

  private askName(watch: Watch): void {
    watch.clients[0]!.ask(['SENTINEL', 'MASTERS'], reply => {
      if (!Array.isArray(reply)) return this.explain(watch, reply)
      this.name ||= reply.length === 1 ? fieldsOf(reply[0]!)('name') : this.likelyName
      if (this.name !== '') this.ask(watch)
      else this.drop(watch, `it monitors ${reply.length} primaries, and primary-name is not set`)
    })
  }

  private explain(watch: Watch, reply: Reply): void {
    watch.clients[0]!.ask(['HELLO'], hello => {
      const mode = fieldsOf(hello)('mode')
      if (mode === 'cluster') this.listener.metCluster()
      const error = isError(reply) ? reply.error : `it does not monitor '${this.name}'`
      this.drop(watch, mode === '' || mode === 'sentinel' ? error : 'that is a server')
    })
  }

  private heard(watch: Watch, view: View): void {
    const before = watch.view
    watch.view = view
    watch.heardAt = view.at
    watch.problem = ''
    watch.refusals = 0
    const { membership, choice } = this
    const isCurrent = (each: View): number => Number(choice !== null && isSame(each, choice))
    const known = membership.briefing
    const generation = ({ briefing }: View): number => (briefing ?? known)?.generation ?? 0
    const version = ({ briefing }: View): number => briefing?.version ?? 0
    const isDoubtful = ({ briefing }: View): number => Number(briefing?.vouches === false)
    const site = ({ briefing }: View): Briefing['site'] => (briefing ?? known)?.site
    const byAge = (a: View, b: View): number =>
      generation(b) - generation(a) || compareSites(site(b), site(a)) || b.epoch - a.epoch
    const rank = (a: View, b: View): number =>
      byAge(a, b) ||
      isDoubtful(a) - isDoubtful(b) ||
      Number(a.isDown) - Number(b.isDown) ||
      isCurrent(b) - isCurrent(a)
    const views = this.views()
    const best = views.toSorted(rank)[0]
    if (best === undefined) return
    const size = known?.generation ? known.sentinels.length : this.watches.length
    // Epochs fall only when sentinels lose their state; otherwise this one has missed a failover.
    const lead =
      generation(best) - (known?.generation ?? 0) ||
      compareSites(site(best), choice ? site(choice) : undefined) ||
      // The last sentinel may have missed failovers, and still name the leader that the servers have elected.
      (best.briefing?.leads ? 0 : best.epoch - (choice?.epoch ?? 0))
    if (lead < 0 && 2 * this.connected <= size) return
    const latest = views
      .sort((a, b) => byAge(a, b) || version(b) - version(a))
      .find(({ briefing }) => briefing)
    membership.learn(latest?.briefing ?? null, 2 * views.length > size)
    if (isDoubtful(best)) return
    this.choice = best
    if (isCurrent(best) && before !== null && before.runId !== view.runId) this.listener.restarted()
  }
}

/** Reads a list of names and values; '' for what is missing. */
function fieldsOf(reply: Reply): (name: string) => string {
  const words = Array.isArray(reply) ? reply : []
  return name => String(words.find((_, i) => i % 2 === 1 && words[i - 1] === name) ?? '')
}
