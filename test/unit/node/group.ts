/** A primary and its replicas, as whole nodes on virtual time, network and disks. */
import { VirtualClient } from '../../simulation/world/client.ts'
import type { Machine } from '../../simulation/world/machine.ts'
import { World } from '../../simulation/world/world.ts'

export class NodeGroup {
  readonly world = new World(1)
  readonly config: string
  readonly a: Machine

  constructor(config = '') {
    this.config = `save ""\nenable-debug-command yes\n${config}`
    this.a = this.world.boot('a', this.config)
    this.world.runUntil(() => this.a.isReady)
  }

  ask(machine: Machine, ...words: string[]): string | null {
    this.world.runUntil(() => machine.isReady)
    const client = new VirtualClient(this.world, machine.host)
    client.write(`*${words.length}\r\n${words.map(word => `$${word.length}\r\n${word}\r\n`).join('')}`)
    this.world.runUntil(() => client.replies.length > 0)
    return client.replies[0]!
  }

  replica(host: string, of = 'a'): Machine {
    const machine = this.world.boot(host, `${this.config}\nreplicaof ${of} 6379`)
    this.world.runUntil(() => machine.node.replication.linkUp())
    return machine
  }

  /** Runs `work` in a turn of the primary, and lets its effects arrive. */
  turn(work: () => void): void {
    this.a.node.turns.begin()
    work()
    this.world.run(200)
  }

  restart(machine: Machine): void {
    machine.kill()
    machine.boot()
    this.world.runUntil(() => machine.isReady)
  }
}
