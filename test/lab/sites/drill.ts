// Two distant sites under writes through both proxies. It runs in a sandbox, and throws at a wrong result.
import { setTimeout as sleep } from 'node:timers/promises'
import { now, until } from '../clock.ts'
import type { Network } from '../network.ts'
import { keysPerPipeline, patienceMs, setKeys } from '../recovery/data.ts'
import { Pipeline } from '../recovery/pipeline.ts'
import { separate } from './distance.ts'
import { Site } from './site.ts'
import { Writer } from './writer.ts'

export const writesPerSecond = 5000

async function timed(work: () => Promise<unknown>): Promise<number> {
  const began = now()
  await work()
  return now() - began
}

export class Drill {
  private active: Site
  private standby: Site
  private network: Network
  private setFar: (isFar: boolean) => Promise<void>
  /** The first is behind the proxy of the site that is active at the start. */
  private writers: Writer[] = []

  /** @returns how long the standby's first sync has taken, under the writes of one site */
  async start(network: Network, directory: string, keys: number): Promise<number> {
    const [east, west] = [await network.addHost(), await network.addHost()]
    const active = (this.active = new Site('east', east, directory))
    const standby = (this.standby = new Site('west', west, directory))
    this.network = network
    this.setFar = await separate(east, west, directory)
    await Promise.all([active.found(), standby.found()])
    const pipeline = new Pipeline(active.proxy)
    for (let first = 0; first < keys; first += keysPerPipeline) await until(() => setKeys(pipeline, first))
    await active.untilSettled(patienceMs)
    this.writers.push(new Writer(active.proxy, keys, writesPerSecond / 2))
    const syncMs = await timed(() => standby.tool('site', 'follow', active.target))
    await standby.untilSettled(patienceMs)
    this.writers.push(new Writer(standby.proxy, keys, writesPerSecond / 2))
    return syncMs
  }

  /** The lag is the lab's own: the time until all three have the offset that the primary had. */
  async follow(isFar: boolean, ms: number) {
    const offsets = (site: Site) => site.numbers('replication', 'master_repl_offset')
    const written = () => this.writers.reduce((sum, { writes }) => sum + writes, 0)
    await this.setFar(isFar)
    await sleep(500)
    const { waitsMs } = this.writers[0]
    const [began, first, before] = [now(), waitsMs.length, written()]
    let lagMs = 0
    for (; now() - began < ms; await sleep(500)) {
      const end = Math.max(...(await offsets(this.active)))
      const lack = async () => (Math.min(...(await offsets(this.standby))) >= end ? undefined : 'it lags')
      lagMs = Math.max(lagMs, await timed(() => until(lack)))
    }
    const result = {
      waitsMs: waitsMs.slice(first),
      lagMs,
      rate: (1000 * (written() - before)) / (now() - began),
    }
    await this.setFar(true)
    return result
  }

  /** @returns the longest that a write has waited */
  async switch(): Promise<number> {
    const { active, standby, writers } = this
    const fullSyncs = async () =>
      `${await active.numbers('stats', 'sync_full')} ${await standby.numbers('stats', 'sync_full')}`
    const [before, firsts] = [await fullSyncs(), writers.map(({ waitsMs }) => waitsMs.length)]
    await standby.tool('site', 'switch')
    this.active = standby
    this.standby = active
    for (const writer of writers) {
      const { length } = writer.waitsMs
      await until(() => (writer.failure || writer.waitsMs.length > length + 5 ? undefined : 'a writer waits'))
      if (writer.failure) throw new Error(`the writer of ${writer.list} got ${writer.failure}`)
      if ((await writer.kept(standby.proxy)) < length)
        throw new Error(`${writer.list} lacks confirmed writes`)
    }
    if ((await fullSyncs()) !== before) throw new Error('the switch has caused a full sync')
    return Math.max(...writers.flatMap(({ waitsMs }, at) => waitsMs.slice(firsts[at])))
  }

  /** The active site is cut off, confirms writes for a moment, and dies. Then it returns. */
  async lose() {
    const { active, network, standby, writers } = this
    const [lost, left] = [[active.proxy.host], [standby.proxy.host]]
    await network.drop([lost, left], [left, lost])
    await sleep(500)
    await Promise.all(active.all.map(each => each.kill()))
    standby.proxy.connection.close()
    const [servesMs] = await Promise.all([
      timed(() => standby.proxy.connection.demand('SET', 'promoted', 'yes')),
      standby.tool('site', 'promote', '--force'),
    ])
    let lostBatches = 0
    for (const writer of writers) {
      const lacks = Math.max(0, writer.waitsMs.length - (await writer.kept(standby.proxy)))
      if (lacks > 0) await until(() => (writer.failure ? undefined : 'a connection with lost writes is open'))
      lostBatches += lacks
    }
    await network.heal()
    for (const each of active.all) each.start()
    for (const { connection } of active.servers) {
      await until(async () => {
        const reply = await connection.ask('EXISTS', 'promoted')
        if (reply === 0) throw new Error('the site that has returned serves stale data')
        return (await connection.info()).site_lost_writes?.endsWith('.resp')
          ? undefined
          : 'no lost writes are kept'
      }, patienceMs)
    }
    return { servesMs, lostBatches, rejoinMs: await timed(() => active.tool('site', 'rejoin')) }
  }
}
