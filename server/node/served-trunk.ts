/**
 * A proxy's trunk at the server. Each of its circuits is accepted like a further connection from the same
 * peer, and becomes an ordinary client. The trunk itself is no client and has no rights.
 *
 * A circuit costs its peer only eight bytes. So a trunk is *anonymous* until the proxy or a client has logged
 * in on it, and beyond one circuit each, such trunks share a small part of the free places.
 */
import { copyOf } from '../../shared/bytes/text.ts'
import { withView } from '../../shared/bytes/view.ts'
import { type Client, clientState } from '../../shared/client/client.ts'
import type { AcceptPolicy } from '../../shared/net/accept-policy.ts'
import { IN_TRANSIT_BYTES } from '../../shared/net/holding-connection.ts'
import type { Session } from '../../shared/net/reserve.ts'
import { Circuit } from '../../shared/net/trunk/circuit.ts'
import { GRANTED } from '../../shared/net/trunk/frames.ts'
import { Trunk } from '../../shared/net/trunk/trunk.ts'
import type { Accepted, ConnectionEvents } from '../../shared/ports/network.ts'
import type { Timer } from '../../shared/ports/timers.ts'
import { CROWDED } from '../../shared/resp/proxy-protocol.ts'
import { PATIENCE_MS } from '../../shared/resp/proxy-resends.ts'
import type { Engine } from '../engine/engine.ts'
import type { Turns } from '../scheduler/turns.ts'

/** A trunk without circuits is closed after so many seconds. A proxy does that sooner. */
const IDLE_MAX_S = 60
/** Systems take the ports of outgoing connections from above this. */
const PORTS = 32_767
/** So many places stay free for each circuit of the anonymous trunks. */
const FREE_PER_ANONYMOUS = 10
/** A trunk is not read ahead for more rounds of the event loop. */
const GATHER_ROUNDS = 16
const CROWDED_REPLY = Buffer.from(`-${CROWDED}\r\n`)

/** What the trunks of a server have in common. */
export interface Exchange {
  readonly engine: Engine
  readonly turns: Turns
  readonly policy: AcceptPolicy
  /**
   * CLIENT KILL needs an address for each client, also where the proxy is not believed about the real one. So
   * a circuit has the proxy's host and a made-up port. These are the ports in use, and the last one given.
   */
  readonly ports: { readonly taken: Set<number>; last: number }
  /** The clients whose connections have become trunks. */
  readonly trunks: Set<Client>
  anonymousCircuits: number
  begin(connection: Accepted, unixPath: null): Session
}

/** See `Subsystems`. Only its circuits' replies ever wait, so the connection loses its barrier. */
export function makeTrunk(exchange: Exchange, client: Client): boolean {
  const connection = client.transport as Accepted
  if (connection instanceof Circuit || !connection.barrier || connection.keeps || client.unixSocket)
    return false
  connection.barrier = null
  client.trunk = new ServedTrunk(exchange, client)
  exchange.trunks.add(client)
  exchange.engine.disconnected(client)
  connection.send(Buffer.from(GRANTED), 0, GRANTED.length)
  return true
}

class ServedTrunk implements ConnectionEvents {
  readonly connection: Accepted
  readonly trunk: Trunk
  /** The client that the connection has been. */
  readonly origin: Client
  readonly remoteHost: string | undefined
  readonly certificateNames: Map<string, string[]> = new Map()
  private readonly exchange: Exchange
  private readonly timer: Timer
  /** Frees the place among `maxclients` that it takes while no circuit does. */
  private release: () => void
  private idleS = 0
  private isAnonymous = true
  private heardAt = Number.POSITIVE_INFINITY
  private gathered: Uint8Array[] | null = null

  constructor(exchange: Exchange, origin: Client) {
    const { logger, outbox } = exchange.engine.server
    const { timers } = exchange.turns
    this.exchange = exchange
    this.origin = origin
    this.connection = origin.transport as Accepted
    this.remoteHost = this.connection.remoteHost
    this.trunk = new Trunk(this.connection, {
      timers,
      batch: outbox.batch,
      opened: id => this.accept(id),
      broken: fault => logger.warning(`Closing the trunk of the proxy at ${origin.addr}: ${fault}`),
    })
    this.release = exchange.policy.limit.reserve()
    this.timer = timers.every(1000, () => this.tick())
  }

  data(chunk: Uint8Array, n: number): void {
    const { turns } = this.exchange
    const now = turns.nowMs()
    if (now - this.heardAt >= PATIENCE_MS && this.gathered === null) {
      this.gathered = []
      turns.timers.soon(() => this.gather(0, GATHER_ROUNDS))
    }
    this.heardAt = now
    if (this.gathered === null) turns.receiveShared(this.origin, chunk, n, this.deliver)
    else this.gathered.push(copyOf(chunk, 0, n))
  }

  /**
   * After a silence, which may have been this server's own pause, the trunk is read to its end before
   * anything runs. A request whose client has given up meanwhile is followed by its cancellation.
   */
  private gather(chunks: number, rounds: number, hasEnded = false): void {
    const { gathered } = this
    const { turns } = this.exchange
    if (gathered === null) return
    if (gathered.length > chunks && rounds > 0) {
      const { length } = gathered
      return turns.timers.soon(() => this.gather(length, rounds - 1))
    }
    const bytes = withView(Buffer.concat(gathered))
    this.gathered = null
    turns.receiveShared(this.origin, bytes, bytes.length, (chunk, n) => {
      this.trunk.cancelAhead(chunk, hasEnded)
      this.deliver(chunk, n)
    })
  }

  private readonly deliver = (chunk: Uint8Array, n: number): void => {
    const { batch } = this.exchange.engine.proxyLinks
    batch.isShared = true
    this.trunk.received(chunk, n)
    batch.isShared = false
    batch.close()
  }

  private accept(id: number): void {
    const { engine, policy, ports } = this.exchange
    const { batch } = engine.proxyLinks
    do ports.last = (ports.last % Math.max(PORTS, 2 * ports.taken.size)) + 1
    while (ports.taken.has(ports.last))
    const port = ports.last
    const circuit = new ServedCircuit(this, id, port)
    ports.taken.add(port)
    this.trunk.circuits.set(id, circuit)
    this.release()
    this.idleS = 0
    if (this.isAnonymous) this.exchange.anonymousCircuits++
    circuit.onClose(() => {
      if (this.isAnonymous) this.exchange.anonymousCircuits--
      ports.taken.delete(port)
      if (this.trunk.circuits.size === 0) this.release = policy.limit.reserve()
    })
    if (!policy.admit(circuit, null)) return
    if (this.isCrowded) return circuit.refuse(CROWDED_REPLY)
    const { client, events } = this.exchange.begin(circuit, null)
    circuit.open({
      data: (chunk, n) => {
        if (!client.link?.sharesBatch) batch.close()
        engine.receive(client, chunk, n)
        if (this.isAnonymous) this.noteLogin(client)
      },
      closed() {
        batch.close()
        events.closed()
        // Its last replies still take memory.
        if (!circuit.isClosed) circuit.onClose(policy.limit.reserve())
      },
    })
  }

  private get isCrowded(): boolean {
    const { anonymousCircuits, policy } = this.exchange
    if (!this.isAnonymous || this.trunk.circuits.size === 1) return false
    return anonymousCircuits * FREE_PER_ANONYMOUS > policy.limit.free
  }

  private noteLogin(client: Client): void {
    const { link } = client
    if (link === null || (!link.isBelieved && client.has(clientState.unauthenticated))) return
    this.isAnonymous = false
    this.exchange.anonymousCircuits -= this.trunk.circuits.size
  }

  private tick(): void {
    this.trunk.tick()
    if (this.trunk.circuits.size === 0 && ++this.idleS >= IDLE_MAX_S) this.connection.destroy()
  }

  closed(): void {
    this.gather(0, 0, true)
    this.timer.cancel()
    this.trunk.closed(null)
    this.release()
  }
}

class ServedCircuit extends Circuit implements Accepted {
  readonly fd: number
  readonly remoteHost: string | undefined
  readonly addr: string
  readonly laddr: string
  /** No thread may write to the descriptor. */
  readonly isPlain = false
  private readonly served: ServedTrunk

  constructor(served: ServedTrunk, id: number, port: number) {
    super(served.trunk, id)
    const { addr, fd, laddr } = served.origin
    this.served = served
    this.fd = fd
    this.remoteHost = served.remoteHost
    this.addr = `${addr.slice(0, addr.lastIndexOf(':'))}:${port}`
    this.laddr = laddr
  }

  write(buf: Uint8Array, start: number, end: number, taken?: () => void): boolean {
    this.sendNow(buf, start, end)
    const waits = this.pending() > this.keptBytes
    if (waits && taken !== undefined) this.whenSent(taken)
    return !waits
  }

  /** Replies also wait for their turn on the trunk, however fast their client reads. */
  unread(): number {
    return Math.max(0, this.pending() - IN_TRANSIT_BYTES)
  }

  /** The trunk's connection has it. */
  keepAlive(): void {}

  certificateNames(field: string): string[] {
    const { certificateNames, connection } = this.served
    return certificateNames.getOrInsertComputed(field, () => connection.certificateNames(field))
  }
}
