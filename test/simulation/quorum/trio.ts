/* Three real servers, for scenarios that are written step by step. */
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { SentinelMachine } from '../world/sentinel-machine.ts'
import { World } from '../world/world.ts'
import { changeOf, entryOf, found, foundingOf, ID, lacksRecord } from './record.ts'

/** For scenarios in which an operator accepts a loss of power. */
export const WAITING = 'quorum-writes receipt\nquorum-after-power-loss wait'

export class Trio {
  readonly world = new World(1)
  readonly servers: Machine[] = []
  private config: string

  /**
   * Returns when the replicas are in sync. If the configuration asks for quorum writes, all servers are then the
   * voters of a record, and in its sync set. With a `deployment-id` in it, the founding is left to the caller.
   */
  constructor(config = 'quorum-writes receipt', count = 3) {
    const founds = lacksRecord(config)
    this.config = `appendonly yes\n${founds ? `deployment-id ${ID}\n` : ''}${config}\n`
    for (let i = 0; i < count; i++) this.add()
    this.world.run(500)
    if (!founds) return
    found(this.world, this.servers)
    this.world.run(1000)
  }

  /** Gives servers that run without a `deployment-id` one, and their record. */
  record(): void {
    this.config += `deployment-id ${ID}\n`
    for (const server of this.servers) this.demand(server, `CONFIG SET deployment-id ${ID}`, 'CONFIG REWRITE')
    this.world.run(500)
    found(this.world, this.servers)
    this.world.run(500)
  }

  founding(voters = this.servers, generation = 1): string {
    return foundingOf(voters, [], generation)
  }

  /** Returns the reply. */
  change(primary: Machine, members: object[]): string | null {
    return this.ask(primary, changeOf(primary, members))
  }

  /** Makes these servers the voters, as soon as the leader accepts that. */
  list(voters = this.servers): void {
    for (let n = 0; n < 100; n++, this.world.run(50)) {
      const isUp = voters.every(({ node }) => node !== undefined)
      if (
        isUp &&
        this.change(
          this.leader(),
          voters.map(each => entryOf(each)),
        ) === '+OK'
      )
        return
    }
    throw new Error(`the record is refused\n${this.world.trace.slice(-40).join('\n')}`)
  }

  /** The hosts in a server's sync set. */
  setOf({ node }: Machine): string[] {
    return node.quorum.set.members.map(({ host }) => host).sort()
  }

  /** The new server is in no record. */
  add(more = ''): Machine {
    const index = this.servers.length
    this.servers.push(this.world.boot(`10.0.1.${index + 1}`, this.configOf(index) + more))
    return this.servers[index]!
  }

  /** Starts a sentinel that decides alone, and returns when it knows the servers and they know it. */
  watch(downAfterMs = 400): SentinelMachine {
    const config = `sentinel monitor m 10.0.1.1 6379 1\nsentinel down-after-milliseconds m ${downAfterMs}\n`
    const sentinel = new SentinelMachine(this.world, '10.0.2.1', config)
    sentinel.boot()
    this.world.run(2500)
    return sentinel
  }

  /** Gives a server whose process has ended the disk of its first day. */
  wipe(server: Machine): void {
    server.replaceDisk(this.configOf(this.servers.indexOf(server)))
  }

  private configOf(index: number): string {
    return this.config + (index === 0 ? '' : 'replicaof 10.0.1.1 6379\n')
  }

  connect({ host }: Machine): VirtualClient {
    return new VirtualClient(this.world, host)
  }

  /** One request on a connection of its own. */
  ask(server: Machine, line: string): string | null {
    const client = this.connect(server)
    const reply = client.ask(line)
    client.close()
    return reply
  }

  /** Requests that must succeed. */
  demand(server: Machine, ...lines: string[]): void {
    for (const line of lines) {
      const reply = this.ask(server, line)
      if (reply === null || reply.startsWith('-')) throw new Error(`${server.host} ${line}: ${reply}`)
    }
  }

  /** A field of INFO quorum, without its prefix. */
  info(server: Machine, name: string): string | undefined {
    return this.ask(server, 'INFO quorum')?.split(`\nquorum_${name}:`)[1]?.split('\r')[0]
  }

  until(server: Machine, name: string, value: string): void {
    for (let ms = 0; !server.isReady || this.info(server, name) !== value; ms += 20) {
      if (ms > 30_000)
        throw new Error(`no quorum_${name}:${value}\n${this.world.trace.slice(-40).join('\n')}`)
      this.world.run(20)
    }
  }

  untilLogged(server: Machine, text: string): void {
    this.world.runUntil(() => server.log.some(line => line.includes(text)))
  }

  /** Acts once, just after the event in which that server logs the text. */
  when({ host }: Machine | SentinelMachine, text: string, act: () => void): void {
    const { onNote, time } = this.world
    const hear = (who: string, line: string): void => {
      if (who === host && line.includes(text) && onNote.delete(hear)) time.after(0, act)
    }
    onNote.add(hear)
  }

  /** Waits until a server leads. */
  leader(): Machine {
    const leads = ({ isReady, node }: Machine): boolean => isReady && node.quorum.state === 'leader'
    this.world.runUntil(() => this.servers.some(leads))
    return this.servers.find(leads)!
  }

  /** Without quorum writes: promotes a replica as a sentinel does. */
  failOverTo(server: Machine): void {
    const client = this.connect(server)
    for (const line of ['CLIENT SETNAME sentinel-1-cmd', 'REPLICAOF NO ONE']) client.ask(line)
    client.close()
  }

  elect(server: Machine): void {
    this.ask(server, 'REPLICAOF NO ONE')
    this.until(server, 'state', 'leader')
  }

  /** Kills a server, and returns when it has loaded its data again. */
  restart(server: Machine): void {
    server.kill()
    server.boot()
    this.world.runUntil(() => server.isReady)
  }

  restartEmpty(...servers: Machine[]): void {
    for (const server of servers) this.bootEmpty(server)
    this.world.run(5000)
  }

  bootEmpty(server: Machine): void {
    server.kill()
    this.wipe(server)
    server.boot()
  }

  /** Resets the connections of a server, so that what is under way never arrives. */
  reset({ host }: Machine): void {
    for (const socket of [...this.world.network.sockets]) if (socket.life.host === host) socket.reset()
  }

  /** Cuts these servers off from the other servers; clients still reach them. */
  isolate(...side: Machine[]): void {
    for (const other of this.servers.filter(each => !side.includes(each)))
      for (const server of side) this.part(server, other)
  }

  part(one: Machine, other: Machine): void {
    this.world.network.cut(one.host, other.host)
    this.world.network.cut(other.host, one.host)
  }
}
