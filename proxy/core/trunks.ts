/**
 * Gives sessions their connections to the primary: circuits of one trunk, or sockets of their own where the
 * server knows no trunks. A trunk that is *retired* gets no further circuits, and ends after its last one.
 */
import { latin1 } from '../../shared/bytes/text.ts'
import { Circuit } from '../../shared/net/trunk/circuit.ts'
import { Frame, GRANTED } from '../../shared/net/trunk/frames.ts'
import { Trunk } from '../../shared/net/trunk/trunk.ts'
import type { DialEvents } from '../../shared/ports/dial.ts'
import type { Transport } from '../../shared/ports/transport.ts'
import { encodeRequest } from '../../shared/resp/request.ts'
import type { Address } from '../config/directives.ts'
import type { ProxyPorts } from './ports.ts'

const REQUEST = encodeRequest(['PROXY', 'TRUNK'])
/** A trunk is retired after so many seconds without a circuit, or without any answer to a new one. */
const IDLE_MAX_S = 30
const SILENCE_MAX_S = 3
/** How long sessions wait for a login of another, which makes room on the trunk. */
const CROWDED_MAX_US = 1e6
/** After a read of fewer bytes, no more are waiting. */
const SHORT_READ = 8192
const ID_MAX = 2 ** 30 - 1

/** The reason of `closed` when the server has refused the trunk; the next `dial` makes a socket. */
export const NO_TRUNK = 'The server takes no trunk'

/** See `ProxyNode`. It closes the batch. */
type InOneTurn = ((deliver: () => void) => void) | null

export class Trunks {
  /** To the server that has last taken a session. */
  areUnknown = false
  private readonly ports: ProxyPorts
  private readonly inOneTurn: InOneTurn
  private readonly all = new Set<DialledTrunk>()
  private latest: DialledTrunk | null = null

  constructor(ports: ProxyPorts, inOneTurn: InOneTurn) {
    this.ports = ports
    this.inOneTurn = inOneTurn
  }

  /** Like `ProxyPorts.dial`. */
  dial(to: Address, events: DialEvents): Transport {
    if (this.latest?.address !== to || this.latest.state === 'retired') {
      this.latest?.retire()
      this.latest = new DialledTrunk(this.ports, this.inOneTurn, to)
      this.all.add(this.latest)
    }
    return this.latest.state === 'refused' ? this.ports.dial(to, events) : this.latest.open(events)
  }

  /** A primary may know trunks although it has refused one: it was full, or it was Redis then. */
  learn(areKnown: boolean): void {
    this.areUnknown = !areKnown
    if (areKnown && this.latest?.state === 'refused') this.latest = null
  }

  /** The server has answered `CROWDED`. Returns whether the session had better take a socket. */
  staysCrowded(): boolean {
    const now = this.ports.clock.monotonicUs()
    if (this.latest === null) return false
    this.latest.crowdedAt ??= now
    return now - this.latest.crowdedAt >= CROWDED_MAX_US
  }

  /** Its shard has left the cluster. */
  close(): void {
    for (const each of this.all) each.close()
  }

  /** Every second. */
  tick(): void {
    for (const each of this.all) if (!each.tick()) this.all.delete(each)
  }
}

class DialledTrunk {
  readonly address: Address
  state: 'asking' | 'open' | 'retired' | 'refused' = 'asking'
  crowdedAt: number | null = null
  private readonly ports: ProxyPorts
  private readonly inOneTurn: InOneTurn
  private readonly transport: Transport
  private readonly trunk: Trunk
  private ends: [string, string] = ['', '']
  /** The server's answer so far. */
  private answer = ''
  private lastId = 0
  /** The circuits that the server has not been told of, and those opened since it was last heard. */
  private readonly untold = new Map<Circuit, DialEvents>()
  private unheard: Circuit[] = []
  private idleS = 0
  private silenceS = 0

  constructor(ports: ProxyPorts, inOneTurn: InOneTurn, address: Address) {
    this.ports = ports
    this.inOneTurn = inOneTurn
    this.address = address
    this.transport = ports.dial(address, {
      opened: (transport, addr, laddr) => {
        this.ends = [addr, laddr]
        transport.send(REQUEST, 0, REQUEST.length)
      },
      data: (chunk, n) => this.received(chunk, n),
      closed: reason => {
        if (this.state !== 'refused') this.retire()
        this.trunk.closed(reason)
      },
    })
    this.trunk = new Trunk(this.transport, {
      timers: ports.timers,
      batch: ports.batch,
      opened: null,
      broken: fault => ports.log.warning(`Closing the trunk to ${address.host}:${address.port}: ${fault}`),
    })
    this.trunk.isSilent = true
  }

  open(events: DialEvents): Circuit {
    const { circuits } = this.trunk
    do this.lastId = (this.lastId % ID_MAX) + 1
    while (circuits.has(this.lastId))
    const circuit = new Circuit(this.trunk, this.lastId)
    circuit.open(events)
    circuits.set(circuit.id, circuit)
    this.idleS = 0
    this.unheard.push(circuit)
    if (this.untold.set(circuit, events).size === 1 && this.state === 'open')
      this.ports.timers.soon(this.tell)
    return circuit
  }

  private readonly tell = (): void => {
    this.ports.batch.open()
    for (const [circuit, events] of this.untold) {
      if (circuit.isClosed) continue
      this.trunk.signal(circuit.id, Frame.open, 0)
      events.opened(circuit, ...this.ends)
    }
    this.untold.clear()
    this.ports.batch.close()
  }

  private received(chunk: Uint8Array, n: number): void {
    this.silenceS = 0
    if (this.trunk.isSilent) return this.readAnswer(chunk, n)
    if (this.unheard.length > 0) this.unheard = [...this.untold.keys()]
    this.ports.batch.open()
    const isAll = n < SHORT_READ && this.transport.isDirect !== false
    if (this.inOneTurn && isAll) return this.inOneTurn(() => this.trunk.received(chunk, n))
    this.trunk.received(chunk, n)
    this.ports.batch.close()
  }

  private readAnswer(chunk: Uint8Array, n: number): void {
    this.answer += latin1(chunk, 0, n)
    if (this.answer === GRANTED) {
      if (this.state === 'asking') this.state = 'open'
      this.trunk.isSilent = false
      this.tell()
    } else if (!GRANTED.startsWith(this.answer)) {
      this.state = 'refused'
      this.transport.destroy()
      this.trunk.closed(NO_TRUNK)
    }
  }

  retire(): void {
    this.state = 'retired'
  }

  /**
   * False when it has ended. A firewall may drop one connection without a word, and new clients must not wait
   * for that one. Those that it has served stay, because a server that is busy is silent too.
   */
  tick(): boolean {
    const { trunk } = this
    if (this.state === 'refused') return false
    trunk.tick()
    if (this.unheard.length > 0 && ++this.silenceS >= SILENCE_MAX_S) {
      this.retire()
      for (const circuit of this.unheard.splice(0)) circuit.destroy('Connection timed out')
    }
    if (trunk.circuits.size > 0 || ++this.idleS < (this.state === 'retired' ? 2 : IDLE_MAX_S)) return true
    this.close()
    return false
  }

  close(): void {
    this.retire()
    this.transport.destroy()
  }
}
