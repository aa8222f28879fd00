/*
 * Whole servers in one process, on a virtual network: bytes arrive in pieces of random size, in random order
 * between connections, and links break when told to. The seed determines the whole run.
 */

import type { Engine } from '../../../server/engine/engine.ts'
import type { Server } from '../../../server/engine/server.ts'
import { offlineParts } from '../../../server/io/offline-parts.ts'
import { defaultConfig } from '../../../server/node/config.ts'
import { createNode, type Node } from '../../../server/node/create-node.ts'
import { offlinePorts } from '../../../server/node/offline-node.ts'
import type { NodePorts } from '../../../server/node/ports.ts'
import type { Replication } from '../../../server/replication/replication.ts'
import type { Subsystems } from '../../../server/subsystems.ts'
import { type Client, clientState } from '../../../shared/client/client.ts'
import type { DialEvents } from '../../../shared/ports/dial.ts'
import type { Timer } from '../../../shared/ports/timers.ts'
import type { Transport } from '../../../shared/ports/transport.ts'
import { SeededRandom } from '../../simulation/world/random.ts'

/** How many bytes the simulated kernel accepts before a sender has to wait. */
const WINDOW = 2000

/** One end of a connection; the bytes that it sends arrive at `peer`. */
class End implements Transport {
  owner: SimNode | null = null
  peer: End | null = null
  open = true
  waiting: Buffer = Buffer.alloc(0)
  receive: (bytes: Uint8Array) => void = () => {}
  closed: () => void = () => {}
  /** Called once, when the bytes that had to wait have left. */
  readonly onDrained: (() => void)[] = []
  readonly keeps = false

  send(buf: Uint8Array, start: number, end: number): boolean {
    if (this.open) this.waiting = Buffer.concat([this.waiting, buf.subarray(start, end)])
    return true
  }

  write(buf: Uint8Array, start: number, end: number, taken: () => void): boolean {
    this.send(buf, start, end)
    if (this.pending() > 0) this.drained(taken)
    return true
  }

  drained(callback: () => void): void {
    this.onDrained.push(callback)
  }

  pending(): number {
    return this.waiting.length > WINDOW ? this.waiting.length : 0
  }

  end(): void {
    this.destroy()
  }

  destroy(): void {
    this.open = false
  }

  pause(): void {}
}

export class Network {
  now = 1_700_000_000_000
  /** Advances at every reading, so that work in slices has slices. */
  private us = 0
  readonly random: SeededRandom
  readonly nodes: SimNode[]
  private readonly pipes: [End, End][]
  private readonly timers: { at: number; run: () => void }[]

  constructor(seed: number, count: number, directives: Record<string, string> = {}) {
    this.random = SeededRandom.fromState(seed)
    this.pipes = []
    this.timers = []
    this.nodes = []
    for (let i = 0; i < count; i++) this.nodes.push(new SimNode(this, i, directives))
  }

  microseconds(): number {
    this.us += 400
    return this.us
  }

  after(ms: number, run: () => void): void {
    this.timers.push({ at: this.now + ms, run })
  }

  /** Connects two ends, which are notified a moment later. */
  join(a: End, b: End): void {
    a.peer = b
    b.peer = a
    this.pipes.push([a, b])
  }

  /** Breaks every connection of a node, or one random connection. */
  cut(which: number): void {
    const pipe = this.pipes[which % Math.max(1, this.pipes.length)]
    if (pipe !== undefined) for (const end of pipe) end.open = false
  }

  /** The process of a node dies, and a new one without data starts at its address. */
  reboot(index: number, directives: Record<string, string> = {}): void {
    this.nodes[index]!.reach = 'dead'
    this.cutAll(index)
    this.nodes[index] = new SimNode(this, index, directives)
  }

  /** Isolates a node in both directions. */
  unplug(index: number): void {
    this.cutAll(index)
    this.nodes[index]!.reach = 'none'
  }

  plug(index: number): void {
    this.nodes[index]!.reach = 'all'
  }

  private cutAll(index: number): void {
    const node = this.nodes[index]
    for (const pipe of this.pipes) {
      if (pipe.some(end => end.owner === node)) for (const end of pipe) end.open = false
    }
  }

  /** Runs a small step: bytes arrive somewhere, a turn ends, time passes. */
  step(): void {
    this.now += this.random.below(3)
    for (const node of this.nodes)
      if (node.immediates.length > 0 && this.random.below(2) === 0) node.turn(() => {})
    for (const timer of this.timers.filter(({ at }) => at <= this.now)) {
      this.timers.splice(this.timers.indexOf(timer), 1)
      timer.run()
    }
    for (const pipe of [...this.pipes]) {
      const ended = pipe.some(end => !end.open)
      for (const end of pipe) if (end.open || this.random.below(2) === 0) this.deliver(end, ended)
      if (ended) {
        this.pipes.splice(this.pipes.indexOf(pipe), 1)
        for (const end of pipe) {
          end.open = false
          end.closed()
        }
      }
    }
  }

  private deliver(end: End, last: boolean): void {
    if (end.waiting.length === 0 || (last && this.random.below(2) === 0)) return
    const size =
      this.random.below(4) === 0
        ? end.waiting.length
        : 1 + this.random.below(Math.min(end.waiting.length, 700))
    const bytes = end.waiting.subarray(0, size)
    end.waiting = end.waiting.subarray(size)
    end.peer!.receive(bytes)
    if (end.pending() === 0) for (const callback of end.onDrained.splice(0)) end.owner?.turn(callback)
  }

  /** Runs steps for this many ms. */
  run(ms: number): void {
    const until = this.now + ms
    while (this.now < until) this.step()
  }
}

const SYSTEM = offlineParts()

/** A server, its replication, and a client of ours on it. */
export class SimNode {
  readonly node: Node
  readonly server: Server
  readonly engine: Engine<Subsystems>
  /** The next steps of a suspended script, which run when the test calls them. */
  readonly scriptSteps: (() => void)[] = []
  readonly replication: Replication
  readonly index: number
  readonly log: string[]
  /** What the node wants to run when the events that have arrived are handled. */
  readonly immediates: (() => void)[] = []
  /** The nodes that it can reach; a dead one does nothing at all. */
  reach: 'all' | 'none' | 'dead' = 'all'
  private readonly network: Network
  private readonly client: Client
  private replies: Buffer

  constructor(network: Network, index: number, directives: Record<string, string>) {
    this.network = network
    this.index = index
    this.log = []
    const config = { ...defaultConfig(), chunkMib: 1 }
    config.store.set([['repl-diskless-sync-delay', '0'], ['save', ''], ...Object.entries(directives)])
    this.node = createNode(config, this.ports())
    this.node.turns.soon = step => this.scriptSteps.push(step)
    this.server = this.node.server
    this.engine = this.node.engine
    this.replication = this.node.replication
    const end = new End()
    this.replies = Buffer.alloc(0)
    end.send = (buf, from, to) => {
      this.replies = Buffer.concat([this.replies, buf.subarray(from, to)])
      return true
    }
    this.client = this.server.clients.add(end, 'test:1', 'test:2', false, network.now)
  }

  private ports(): NodePorts {
    const { network } = this
    const offline = offlinePorts({
      ...SYSTEM,
      clock: {
        wallMs: () => network.now,
        wallUs: () => network.now * 1000,
        monotonicUs: () => network.microseconds(),
      },
      random: SeededRandom.fromState(network.random.below(2 ** 32)),
    })
    const note = (text: string) => this.log.push(text)
    return {
      ...offline,
      log: { ...offline.log, notice: note, warning: note },
      timers: {
        ...offline.timers,
        after: (ms, run) => this.timer(ms, run, false),
        every: (ms, run) => this.timer(ms, run, true),
        soon: run => this.immediates.push(run),
      },
      network: { ...offline.network, dial: ({ port }, events) => this.dial(port, events) },
    }
  }

  private timer(ms: number, run: () => void, repeats: boolean): Timer {
    let wanted = true
    const ring = (): void => {
      if (!wanted || this.reach === 'dead') return
      if (repeats) this.network.after(ms, ring)
      this.turn(run)
    }
    this.network.after(ms, ring)
    return { cancel: () => (wanted = false) }
  }

  /** One turn with `work` in it. */
  turn(work: () => void): void {
    if (this.reach === 'dead') return
    this.node.turns.begin()
    // A turn that the node has begun by itself may have an earlier time.
    this.engine.turn(this.network.now)
    work()
    for (const run of this.immediates.splice(0)) run()
  }

  /** Runs inline commands in one turn; returns the raw replies. */
  ask(...lines: string[]): string {
    const bytes = Buffer.from(lines.map(line => toRequest(line)).join(''))
    this.replies = Buffer.alloc(0)
    this.turn(() => this.engine.receive(this.client, bytes, bytes.length))
    return this.heard()
  }

  /** All replies since the last call. */
  heard(): string {
    return this.replies.toString('latin1')
  }

  /** All of its data, as sorted text. */
  dump(): string[] {
    const { keyspace } = this.server
    const { records } = keyspace
    const lines: string[] = []
    for (const db of keyspace.databases) {
      db.table.each(ref => {
        records.load(ref)
        const key = Buffer.from(records.bytes.subarray(records.keyAt, records.keyAt + records.keyLength))
        const { valueAt, valueLength } = records
        const value = Buffer.from(records.valueBytes.subarray(valueAt, valueAt + valueLength))
        lines.push(`${db.index} ${key} = ${value} @ ${records.expireAt}`)
      })
    }
    return lines.toSorted()
  }

  dial(port: number, events: DialEvents): Transport {
    const near = new End()
    near.owner = this
    near.receive = bytes => this.turn(() => events.data(bytes, bytes.length))
    near.closed = () => this.turn(() => events.closed(null))
    this.network.after(1, () => {
      if (!near.open) return
      const target = this.network.nodes[port]
      if (target === undefined || target.reach !== 'all' || this.reach !== 'all') {
        this.turn(() => events.closed('No route to host'))
        return
      }
      target.accept(near, this.index)
      this.turn(() => events.opened(near, `node:${port}`, `node:${this.index}`))
    })
    return near
  }

  private accept(far: End, from: number): void {
    const near = new End()
    near.owner = this
    this.network.join(far, near)
    const client = this.server.clients.add(
      near,
      `node:${from}`,
      `node:${this.index}`,
      false,
      this.network.now,
    )
    near.receive = bytes => {
      if (!client.has(clientState.closed)) this.turn(() => this.engine.receive(client, bytes, bytes.length))
    }
    near.closed = () => {
      this.turn(() => {
        this.replication.disconnected(client)
        this.engine.disconnected(client)
      })
    }
  }
}

function toRequest(line: string): string {
  const words = line.split(' ')
  return `*${words.length}\r\n${words.map(word => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join('')}`
}
