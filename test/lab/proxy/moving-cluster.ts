/*
 * A cluster whose operator never rests: with the real commands it removes a shard, adds it again, gives it more
 * slots, and turns to the next. As a deployment it is the shard that `aim` has found in a move.
 */
import { appendFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fields } from '../appliance/connection.ts'
import type { Daemon } from '../appliance/daemon.ts'
import { objectionOf } from '../appliance/up.ts'
import { now, until } from '../clock.ts'
import { failOver, LabCluster, untilAnswers } from '../cluster.ts'
import { type Deployment, findPrimary, type Settings } from '../deployment.ts'
import type { Network } from '../network.ts'
import { systems } from '../systems.ts'

const OUTCOMES = ['success', 'failed', 'cancelled']
/** The states of a move's source, in their order. */
const STATES = [
  'connecting',
  'waiting-to-snapshot',
  'snapshotting',
  'replicating',
  'waiting-for-replicas',
  'paused',
  'offering',
  'committing',
  'claiming',
]
/** A fault comes in one of these or just after it. */
const AIMS = ['connecting', 'waiting-for-replicas', 'paused', 'offering', 'committing']

const nameOf = ({ host, port }: Daemon): string => `${host.address}:${port}`

async function migrationsOf({ connection }: Daemon): Promise<Record<string, string>[]> {
  const reply = await connection.ask('CLUSTER', 'GETSLOTMIGRATIONS')
  return Array.isArray(reply) ? reply.map(fields) : []
}

export class MovingCluster implements Deployment {
  readonly system = systems.quorum
  readonly sentinels = []
  readonly allServers: Daemon[]
  servers: Daemon[]
  primary: Daemon
  /** From `aim` until the fault is repaired. The operator types nothing meanwhile. */
  isStruck = false
  private readonly shards: Daemon[][]
  private readonly directory: string
  /** The faults during a move, by the command, the victim's part, and the source's state just before. */
  private readonly hits = new Map<string, number>()
  private faults = 0
  private command = ''
  private typed = { commands: 0, again: 0 }
  private operator: Promise<void> | undefined
  private failure: Error | undefined
  private isEnding = false

  private constructor(shards: Daemon[][], directory: string) {
    this.shards = shards
    this.directory = directory
    this.allServers = shards.flat()
    this.servers = shards[0]
    this.primary = this.servers[0]
  }

  static async start(network: Network, settings: Settings): Promise<MovingCluster> {
    const directives = [...settings.directives, 'cluster-require-full-coverage no']
    const { shards } = await LabCluster.start(systems.quorum, network, { ...settings, directives }, 9)
    return new MovingCluster(shards, settings.directory)
  }

  /** A shard that the operator has removed meanwhile is healthy when it has been added again. */
  async defect(): Promise<string | undefined> {
    if (this.failure !== undefined) throw this.failure
    const primary = await findPrimary(this)
    if (typeof primary === 'string') return primary
    // A server that has lost its disk is a follower for a moment before the sync set has it in its old place.
    const infos = await Promise.all(this.servers.map(({ connection }) => connection.info()))
    const isWhole = infos.some(info => info.quorum_members_online === '3')
    const isKnown = infos.every(info => info.quorum_set_version === infos[0].quorum_set_version)
    return isWhole && isKnown ? undefined : 'the sync set lacks a member'
  }

  handOver(): Promise<unknown> {
    return failOver(this)
  }

  /**
   * Waits for a move, and makes its source or its target the `primary`.
   * @returns to be called after the fault; it asks the other of the two whether the move was still under way
   */
  async aim(): Promise<() => Promise<boolean>> {
    this.operator ??= this.operate().catch(error => void (this.failure = error))
    for (const began = now(); now() - began < 120_000; await sleep(200)) {
      if (this.failure !== undefined) throw this.failure
      const all = await Promise.all(this.allServers.map(migrationsOf))
      const open = all.map(jobs => jobs.find(({ state }) => !OUTCOMES.includes(state)))
      const from = open.findIndex(job => job?.operation === 'EXPORT')
      const to = open.findIndex(job => job?.operation === 'IMPORT' && job.name === open[from]?.name)
      if (to < 0) continue
      const [source, target, { name }] = [this.allServers[from], this.allServers[to], open[from]!]
      const aim = STATES.indexOf(AIMS[Math.floor(Math.random() * AIMS.length)])
      for (; ; await sleep(8)) {
        const state = (await migrationsOf(source)).find(job => job.name === name)?.state ?? 'failed'
        if (OUTCOMES.includes(state)) break
        if (STATES.indexOf(state) < aim) continue
        const [victim, witness] = Math.random() < 0.5 ? [source, target] : [target, source]
        const words = [this.command, victim === source ? 'source' : 'target', state]
        this.primary = victim
        this.servers = this.shards.find(shard => shard.includes(victim))!
        this.isStruck = true
        this.faults++
        return async () => {
          const after = (await migrationsOf(witness)).find(job => job.name === name)?.state
          this.log(
            `# A fault at ${nameOf(victim)}: ${words.join(', ')}. Then ${nameOf(witness)} says ${after}.`,
          )
          if (after === undefined || after === 'success') return false
          for (const word of words) this.hits.set(word, (this.hits.get(word) ?? 0) + 1)
          return true
        }
      }
    }
    throw new Error(`no slot has moved for two minutes, in ${this.command}`)
  }

  /** Lets the operator end with three shards, which must be healthy. @returns what has been done */
  async finish(): Promise<string> {
    this.isEnding = true
    this.isStruck = false
    await this.operator
    if (this.failure !== undefined) throw this.failure
    await until(() => objectionOf('cluster', 'check', nameOf(this.primary)))
    const hits = [...this.hits].map(([word, n]) => `${word} ${n}`).sort()
    const { commands, again } = this.typed
    return `${commands} commands, ${again} typed again. Faults during a move: ${hits.join(', ')}`
  }

  private async operate(): Promise<void> {
    for (let turn = 0; !this.isEnding; turn++) {
      const shard = this.shards[turn % this.shards.length]
      await this.type('remove-shard', shard, primary => [primary])
      await this.untilRepaired()
      // As the command says of a node that it could not reach.
      for (const node of shard) {
        await untilAnswers(node)
        if (/cluster_known_nodes:1\r/.test(String(await node.connection.ask('CLUSTER', 'INFO')))) continue
        await node.kill()
        rmSync(node.path, { recursive: true })
        node.start()
      }
      await this.type('add-shard', shard, () => shard.map(nameOf))
      if (!this.isEnding) await this.type('rebalance', shard, primary => ['--weight', `${primary}=4`])
    }
  }

  /** Types a command until it succeeds. It may fail only if a fault has struck while it ran. */
  private async type(verb: string, shard: Daemon[], rest: (primary: string) => string[]): Promise<void> {
    const others = this.shards.filter(each => each !== shard)
    for (this.typed.commands++; ; this.typed.again++) {
      await this.untilRepaired()
      for (const node of shard) await untilAnswers(node)
      let primary = shard[0]
      for (const servers of verb === 'add-shard' ? others : [...others, shard]) {
        await until(async () => {
          const found = await findPrimary({ system: this.system, servers })
          if (typeof found === 'string') return `${found}, in the shard of ${nameOf(servers[0])}`
          primary = found
          return undefined
        })
      }
      const [args, faults] = [['cluster', verb, nameOf(others[0][0]), ...rest(nameOf(primary))], this.faults]
      this.command = verb
      this.log(`holdfast ${args.join(' ')}`)
      const objection = await objectionOf(...args)
      if (objection === undefined) return
      this.log(objection)
      if (this.faults === faults) throw new Error(`without a fault, ${objection}`)
    }
  }

  private async untilRepaired(): Promise<void> {
    while (this.isStruck) await sleep(50)
  }

  private log(text: string): void {
    appendFileSync(join(this.directory, 'operator.log'), `${new Date().toISOString()} ${text}\n`)
  }
}
