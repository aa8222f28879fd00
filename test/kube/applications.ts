/* The applications of a release, which write through every scenario, and the table of what they have met. */
import { Cluster, Redis } from 'ioredis'
import { afterAll, expect } from 'vitest'
import { Conversation } from '../../shared/io/net/conversation.ts'
import { type Connection, type Experience, Journal } from './journal.ts'
import { type Pod, until } from './kubernetes.ts'
import type { Release } from './release.ts'

const TIMEOUT_MS = 2000

/**
 * How a scenario ends. `planned`: without a loss, an error reply, or a connection that the Service refuses.
 */
type Expectation = 'planned' | 'nothing lost' | 'may lose'

/** ioredis, without retries of its own. */
export async function openClient(release: Release, by: 'service' | 'sentinels'): Promise<Redis | Cluster> {
  const { password, tls } = release
  const options = { password, connectTimeout: TIMEOUT_MS, commandTimeout: TIMEOUT_MS, ...(tls && { tls }) }
  const once = { ...options, lazyConnect: true, retryStrategy: null }
  const client = release.isCluster
    ? new Cluster([{ host: release.service('cluster'), port: 6379 }], {
        redisOptions: options,
        lazyConnect: true,
        clusterRetryStrategy: null,
        dnsLookup: (name, done) => done(null, name),
      })
    : by === 'service'
      ? new Redis({ ...once, host: release.service('primary') })
      : new Redis({
          ...once,
          name: 'mymaster',
          sentinels: [{ host: release.service('sentinel'), port: 26379 }],
          sentinelPassword: password,
          sentinelCommandTimeout: TIMEOUT_MS,
          sentinelRetryStrategy: null,
          updateSentinels: false,
          ...(tls && { sentinelTLS: tls, enableTLSForSentinelMode: true }),
        })
  client.on('error', () => {})
  await bounded(client.connect()).catch(error => {
    client.disconnect()
    throw error
  })
  return client
}

/** A cluster client that has lost all nodes may never settle a request. */
function bounded<T>(work: Promise<T>): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>()
  const timer = setTimeout(reject, 3 * TIMEOUT_MS, new Error('no answer'))
  return Promise.race([work, promise]).finally(() => clearTimeout(timer))
}

async function connect(release: Release, by: 'service' | 'sentinels'): Promise<Connection> {
  const client = await openClient(release, by)
  return { add: (key, member) => bounded(client.sadd(key, member)), close: () => client.disconnect() }
}

/** Unlike ioredis, it tells why a connection has failed. */
async function visit({ password, tls }: Release, host: string): Promise<Connection> {
  const talk = await Conversation.open(
    { host, port: 6379 },
    TIMEOUT_MS,
    ['', password],
    tls && { ...tls, servername: host },
  )
  const add = async (key: string, member: string) => {
    const answer = await talk.ask('SADD', key, member)
    if (answer instanceof Error) throw answer
  }
  return { add, close: () => talk.close() }
}

export class Applications {
  private readonly release: Release
  private readonly rows: Record<string, Record<string, number>> = {}
  private journals: Journal[] = []

  /** Call it where the release is declared, after `useRelease`. */
  constructor(release: Release) {
    this.release = release
    afterAll(async () => {
      await this.stop()
      const acknowledged = this.journals.reduce((sum, journal) => sum + journal.acknowledged, 0)
      console.log(`${release.namespace}: ${acknowledged} writes; the longest outage by each way, in seconds`)
      console.table(this.rows)
    })
  }

  /** Installs the release, runs `helm test` at once, and begins to write. */
  async install(): Promise<void> {
    const { release } = this
    await release.install()
    if (release.route === 'helm') await release.helm('test')
    await release.settled()
    this.rows.install = { 'ready after start': readyAfterStart(await release.pods()) }
    await this.start()
  }

  async start(): Promise<void> {
    const { release } = this
    this.journals = release.isCluster
      ? [new Journal('cluster', () => connect(release, 'service'))]
      : [
          new Journal('Service', () => connect(release, 'service')),
          new Journal('anew', () => visit(release, release.service('primary')), false),
          new Journal('sentinels', () => connect(release, 'sentinels')),
        ]
    const { hostname } = new URL(release.url)
    if (hostname === release.service('proxy')) {
      this.journals.push(new Journal('URL', () => visit(release, hostname)))
      this.journals.push(new Journal('URL anew', () => visit(release, hostname), false))
    }
    await this.writeMore()
  }

  async stop(): Promise<void> {
    await Promise.all(this.journals.map(journal => journal.stop()))
  }

  /**
   * Runs a scenario and waits until the release has settled. Returns the keys of the writes that are lost.
   */
  async through(what: string, expectation: Expectation, scenario: () => Promise<unknown>): Promise<string[]> {
    const { release, journals } = this
    const before = new Set((await release.pods()).map(({ containerId }) => containerId))
    for (const journal of journals) journal.take()
    await scenario()
    await release.settled()
    await this.writeMore()
    const met = journals.map(journal => journal.take())
    const lost = await this.lostIn(release)
    const pods = await release.pods()
    const started = pods.filter(({ containerId }) => !before.has(containerId))
    const refused = met.flatMap(each => each.refused)
    this.rows[what] = {
      ...Object.fromEntries(journals.map(({ name }, at) => [name, seconds(met[at]!.outageMs)])),
      lost: lost.length,
      refused: refused.length,
      ...(started.length > 0 && { 'ready after start': readyAfterStart(started) }),
      ...(started.length === pods.length && expectation !== 'planned' && writesAfterStart(met, started)),
    }
    console.log(what, JSON.stringify(this.rows[what]))
    if (expectation !== 'may lose') expect(lost).toEqual([])
    if (expectation === 'planned') expect([...refused, ...met.flatMap(({ errors }) => errors)]).toEqual([])
    return lost
  }

  /** Waits until each application has written to all its keys. */
  async writeMore(): Promise<void> {
    const wanted = this.journals.map(({ acknowledged }) => acknowledged + 40)
    const behind = async () => this.journals.filter(({ acknowledged }, at) => acknowledged < wanted[at]!)
    await until('writes are acknowledged', behind, journals => journals.length === 0)
  }

  async lostIn(release: Release): Promise<string[]> {
    const client = await until('a client connects', () => openClient(release, 'service'))
    const losses = Promise.all(this.journals.map(journal => journal.lost(key => client.smembers(key))))
    return (await losses.finally(() => client.disconnect())).flat()
  }
}

const seconds = (ms: number): number => Math.round(ms / 100) / 10

/** The longest that one of these pods took. */
function readyAfterStart(pods: Pod[]): number {
  return seconds(Math.max(...pods.map(({ startedAt, readyAt }) => readyAt - startedAt)))
}

/** From the start of the first container until the last application writes again. */
function writesAfterStart(met: Experience[], pods: Pod[]): Record<string, number> {
  const resumedAt = Math.max(...met.map(each => each.resumedAt))
  return { 'writes after start': seconds(resumedAt - Math.min(...pods.map(pod => pod.startedAt))) }
}
