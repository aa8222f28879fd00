/*
 * Requests that keep a server busy for a chosen CPU time. Short trials find the size for that, because
 * servers and machines differ in speed. They need little data, as more would slow down later restarts.
 */
import { mainThreadTimes } from '../benchmark/process-usage.ts'
import type { Arg } from '../support/raw-client.ts'
import { Connection } from './appliance/connection.ts'
import type { Daemon } from './appliance/daemon.ts'
import { now, until } from './clock.ts'
import type { Deployment } from './deployment.ts'
import { listKey, type Write } from './history.ts'
import type { Observed } from './incidents.ts'

interface Work {
  /** The data for a size. */
  data(size: number): Arg[][]
  /** Their time is proportional to the size. If they write, they also append the value to the list. */
  requests(size: number, value: string): Arg[][]
  writes: boolean
}

export const defaultCommandMs = 3000
const trialMs = 80
const mostSize = 2 ** 17
const patienceMs = 120_000
/** All keys are in the slot of the list. */
const key = (name: string) => `{${listKey}}${name}`
const range = (length: number) => Array.from({ length }, (_, at) => at)

export class LongCommand {
  private readonly work: Work
  private readonly keys = new Set<Arg>()
  private static values = 0

  constructor(work: Work) {
    this.work = work
  }

  async run({ host, port, pid }: Daemon, wantedMs: number): Promise<Observed> {
    const server = host.address
    const connection = new Connection(server, port, patienceMs)
    const observed = { troubles: [] as Error[], writes: [] as Write[], tookMs: 0, cpuMs: 0 }
    const attempt = async (size: number) => {
      const data = this.work.data(size).filter(([, name]) => !this.keys.has(name!))
      for (const [, name] of data) this.keys.add(name!)
      const value = `command:${LongCommand.values++}`
      let trouble = await firstTrouble(connection, data)
      const [sent, ranBefore] = [now(), mainThreadTimes(pid).ran]
      trouble ??= await firstTrouble(connection, this.work.requests(size, value))
      observed.tookMs = now() - sent
      observed.cpuMs = mainThreadTimes(pid).ran - ranBefore
      if (trouble !== undefined) observed.troubles.push(trouble)
      else if (this.work.writes) observed.writes.push({ value, sent, acknowledged: now(), server })
      return trouble === undefined
    }
    // One trial may include other work, such as compiling, so the faster of the last two counts.
    let [size, lastMs] = [1, 0]
    while (await attempt(size)) {
      const msPerSize = Math.min(observed.cpuMs, 2 * lastMs) / size
      if (msPerSize * size >= trialMs || size === mostSize) {
        await attempt(Math.min(Math.ceil(wantedMs / msPerSize), mostSize))
        break
      }
      lastMs = observed.cpuMs
      size *= 2
    }
    connection.close()
    return observed
  }

  async cleanUp(deployment: Deployment): Promise<void> {
    await until(async () => {
      const defect = await deployment.defect()
      if (defect !== undefined) return defect
      const reply = await deployment.primary.connection.ask('DEL', key('sorted'), ...this.keys)
      return typeof reply === 'number' ? undefined : `DEL gets ${reply}`
    })
    this.keys.clear()
    // Otherwise every later start would repeat the work.
    if (this.work.writes) await Promise.all(deployment.servers.map(server => server.rewrite()))
  }
}

async function firstTrouble(connection: Connection, requests: Arg[][]): Promise<Error | undefined> {
  return (await connection.askAll(requests)).flat().find(reply => reply instanceof Error)
}

const script = `
  redis.call('RPUSH', KEYS[1], ARGV[1])
  local sum = 0
  for i = 1, ARGV[2] * 100000 do sum = (sum + i) % 7 end
  return sum`

export const longCommands = {
  script: new LongCommand({
    writes: true,
    data: () => [],
    requests: (size, value) => [['EVAL', script, 1, listKey, value, size]],
  }),
  /** The replicas repeat the work. */
  sort: new LongCommand({
    writes: true,
    data: () => [['RPUSH', key('unsorted'), ...range(20_000).map(at => (at * 7919) % 20_011)]],
    requests: (size, value) => [
      ['MULTI'],
      ['RPUSH', listKey, value],
      ...range(size).map(() => ['SORT', key('unsorted'), 'STORE', key('sorted')]),
      ['EXEC'],
    ],
  }),
  /** The pattern almost matches at each place of a name, so thousands of keys cost as much as millions. */
  keys: new LongCommand({
    writes: false,
    data: size => range(size).map(at => ['SET', key(`${at}${'a'.repeat(1000)}`), '']),
    requests: () => [['KEYS', `*${'a?'.repeat(250)}b*`]],
  }),
}
