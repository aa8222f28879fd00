/**
 * Where the primary is. All sentinels are asked every second, and at once when one announces a change. The
 * answer with the highest configuration epoch counts, so the proxy moves with the first sentinel that does.
 */
import type { Dial } from '../../shared/ports/dial.ts'
import { STUCK_EVENT } from '../../shared/replication/hello.ts'
import { RespClient } from '../../shared/resp/client.ts'
import { isError, type Reply } from '../../shared/resp/reply.ts'
import { authRequest } from '../../shared/resp/request.ts'
import { type Address, NO_CLUSTER } from '../config/directives.ts'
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
}

interface Watch {
  readonly address: Address
  /** For requests and for news; none while it is not connected. */
  clients: RespClient[]
  view: View | null
  askedAt: number
  heardAt: number
  /** What was last logged about it. */
  problem: string
}

interface Listener {
  moved(): void
  /** The address is the same, but the process there may be another. */
  restarted(): void
  /** A server is stuck on that request of some proxy's session. */
  stuck(tag: number, number: number): void
}

export class Sentinels {
  primary: Address | null = null
  private name: string
  private epoch = 0
  private readonly watches: Watch[]
  private readonly ports: ProxyPorts
  private readonly listener: Listener

  /** @param name '' for the only one that they monitor */
  constructor(addresses: readonly Address[], name: string, ports: ProxyPorts, listener: Listener) {
    this.name = name
    this.watches = addresses.map(address => ({
      address,
      clients: [],
      view: null,
      askedAt: 0,
      heardAt: 0,
      problem: '',
    }))
    this.ports = ports
    this.listener = listener
  }

  get connected(): number {
    return this.views().length
  }

  /** Whether all that answer take the primary for down. */
  get isDown(): boolean {
    return this.connected > 0 && this.views().every(({ isDown }) => isDown)
  }

  /** @param isUrgent clients are waiting */
  tick(isUrgent: boolean): void {
    const now = this.now()
    for (const watch of this.watches) {
      const isAsked = watch.clients.length > 0 && watch.clients[0]!.pending > 0
      if (isAsked && now - watch.heardAt > SILENCE_MS) this.drop(watch, 'it does not answer')
      if (isAsked || (!isUrgent && this.primary !== null && now - watch.askedAt < ASK_MS)) continue
      if (watch.clients.length === 0) this.connect(watch)
      this.ask(watch)
    }
  }

  private now(): number {
    return this.ports.clock.monotonicUs() / 1000
  }

  private views(): View[] {
    const since = this.now() - SILENCE_MS
    return this.watches.flatMap(({ view }) => (view !== null && view.at > since ? [view] : []))
  }

  private connect(watch: Watch): void {
    const { address } = watch
    const dial: Dial = { connect: (_host, _port, events) => this.ports.dial(address, events) }
    const [user, password] = this.ports.logins().sentinel
    const open = (): RespClient => {
      const client = new RespClient(dial, address.host, address.port, LIMITS, {
        pushed: message => this.hear(watch, message),
        closed: reason => this.drop(watch, reason ?? 'it has closed the connection'),
      })
      // A sentinel may need none; if it does, the next request fails.
      if (password !== '') client.ask(authRequest(user, password), () => {})
      return client
    }
    watch.clients = [open(), open()]
    watch.heardAt = this.now()
    watch.clients[1]!.ask(['SUBSCRIBE', '+switch-master', '+promoted-slave', '+reboot'], () => {})
    // Apart, because its user may have been allowed only those.
    watch.clients[1]!.ask(['SUBSCRIBE', STUCK_EVENT], () => {})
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
  }

  private ask(watch: Watch): void {
    const client = watch.clients[0]!
    watch.askedAt = this.now()
    if (this.name === '') return this.askName(watch)
    // The leader of a failover names the new primary in the second reply first.
    const requests = ['MASTER', 'GET-MASTER-ADDR-BY-NAME'].map(verb => ['SENTINEL', verb, this.name])
    let fields: Reply = null
    client.askAll(requests, (reply, index) => {
      if (!Array.isArray(reply)) this.explain(watch, reply)
      else if (index === 0) fields = reply
      else if (fields !== null) {
        const field = fieldsOf(fields)
        this.heard(watch, {
          host: String(reply[0]),
          port: Number(reply[1]),
          epoch: Number(field('config-epoch')) || 0,
          runId: field('runid'),
          isDown: field('flags').includes('s_down'),
          at: this.now(),
        })
      }
    })
  }

  private askName(watch: Watch): void {
    watch.clients[0]!.ask(['SENTINEL', 'MASTERS'], reply => {
      if (!Array.isArray(reply)) return this.explain(watch, reply)
      if (reply.length === 1) this.name ||= fieldsOf(reply[0]!)('name')
      if (this.name !== '') this.ask(watch)
      else this.drop(watch, `it monitors ${reply.length} primaries, and primary-name is not set`)
    })
  }

  private explain(watch: Watch, reply: Reply): void {
    watch.clients[0]!.ask(['HELLO'], hello => {
      const mode = fieldsOf(hello)('mode')
      if (mode === 'cluster' && this.primary === null) {
        this.ports.log.warning(NO_CLUSTER)
        this.ports.exit(1)
      }
      const error = isError(reply) ? reply.error : `it does not monitor '${this.name}'`
      this.drop(watch, mode === '' || mode === 'sentinel' ? error : 'that is a server')
    })
  }

  private heard(watch: Watch, view: View): void {
    const before = watch.view
    watch.view = view
    watch.heardAt = view.at
    watch.problem = ''
    const isCurrent = ({ host, port }: View): number =>
      Number(host === this.primary?.host && port === this.primary.port)
    const rank = (a: View, b: View): number =>
      b.epoch - a.epoch || Number(a.isDown) - Number(b.isDown) || isCurrent(b) - isCurrent(a)
    const best = this.views().sort(rank)[0] ?? view
    // Epochs fall only when sentinels lose their state; otherwise this one has missed a failover.
    if (best.epoch < this.epoch && 2 * this.connected <= this.watches.length) return
    this.epoch = best.epoch
    if (!isCurrent(best)) {
      this.primary = { host: best.host, port: best.port }
      this.ports.log.notice(`The primary of ${this.name} is ${best.host}:${best.port}`)
      this.listener.moved()
    } else if (before !== null && before.runId !== view.runId) this.listener.restarted()
  }
}

/** Reads a list of names and values; '' for what is missing. */
function fieldsOf(reply: Reply): (name: string) => string {
  const words = Array.isArray(reply) ? reply : []
  return name => String(words.find((_, i) => i % 2 === 1 && words[i - 1] === name) ?? '')
}
