/*
 * Servers `node0`, `node1` and so on in the simulator's world, each with a client that needs no connection.
 * The network is slow and its window small, so that even a small sync takes many reads and has to wait.
 */
import type { Node } from '../../../server/node/create-node.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import type { Client } from '../../../shared/client/client.ts'
import { NullTransport } from '../../../shared/client/null-transport.ts'
import { requests } from '../../simulation/world/client.ts'
import type { Life } from '../../simulation/world/life.ts'
import { Machine } from '../../simulation/world/machine.ts'
import { World } from '../../simulation/world/world.ts'

export class Servers extends World {
  readonly nodes: SimNode[]

  constructor(seed: number, count: number, directives: Record<string, string> = {}) {
    super(seed)
    this.network.window = 2000
    this.network.slowestMs = 2
    this.nodes = Array.from({ length: count }, (_, i) => new SimNode(this, `node${i}`, directives))
  }

  /** Resets one of the connections. */
  cut(which: number): void {
    const sockets = [...this.network.sockets]
    sockets[which % sockets.length]?.reset()
  }

  /** The process of a node dies, and a new one without data starts at its address. */
  reboot(index: number, directives: Record<string, string> = {}): void {
    this.nodes[index]!.kill()
    this.nodes[index] = new SimNode(this, `node${index}`, directives)
  }

  /** Ends the connections of a node, and lets new ones fail until the network heals. */
  isolate(index: number): void {
    for (const { host } of this.nodes) {
      this.network.reject(host, `node${index}`, 'No route to host')
      this.network.reject(`node${index}`, host, 'No route to host')
    }
  }
}

export class SimNode extends Machine {
  declare readonly world: World
  readonly server: Node['server']
  readonly engine: Node['engine']
  readonly replication: Node['replication']
  /** The next steps of a suspended script, which run when the test calls them. */
  readonly scriptSteps: (() => void)[] = []
  private readonly client: Client
  private replies = ''

  constructor(world: World, host: string, directives: Record<string, string>) {
    const lines = Object.entries(directives).map(words => words.join(' '))
    super(world, host, ['repl-diskless-sync-delay 0', 'save ""', ...lines].join('\n'))
    this.boot()
    world.runUntil(() => this.isReady)
    this.node.turns.soon = step => this.scriptSteps.push(step)
    this.server = this.node.server
    this.engine = this.node.engine
    this.replication = this.node.replication
    const wire = new NullTransport()
    wire.send = (buf, from, to) => {
      this.replies += latin1(buf, from, to - from)
      return true
    }
    this.client = this.server.clients.add(wire, 'test:1', 'test:2', false, this.node.turns.clock.wallMs())
  }

  /** The monotonic clock advances so far at each reading that even little work takes several slices. */
  protected override commonPorts(life: Life) {
    const ports = super.commonPorts(life)
    let us = 0
    ports.clock.monotonicUs = () => (us = Math.max(us + 400, life.clockMs * 1000))
    return ports
  }

  /** One turn with `work` in it, which has ended before any packet of it arrives. */
  turn(work: () => void): void {
    this.node.turns.begin()
    work()
    this.world.run(this.world.network.fastestMs / 2)
  }

  /** Runs inline commands in one turn; returns the raw replies. */
  ask(...lines: string[]): string {
    const bytes = requests(lines)
    this.replies = ''
    this.turn(() => this.engine.receive(this.client, bytes, bytes.length))
    return this.replies
  }

  /** All replies since the last `ask`. */
  heard(): string {
    return this.replies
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
}
