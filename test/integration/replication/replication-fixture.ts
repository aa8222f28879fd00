/*
 * Local servers that replicate, ours and real ones, and the questions that the replication tests ask them.
 * Ports are chosen as in sentinel-fixture.ts.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, beforeEach, onTestFailed } from 'vitest'
import { until } from '../../support/appliance.ts'
import { Cluster, host, type Kind, type Node, serverCommand } from '../sentinel/sentinel-fixture.ts'

export type { Kind }

const COMMON = `--bind ${host} --enable-debug-command yes --repl-diskless-sync-delay 0`.split(' ')

export class Servers extends Cluster {
  /** Starts a server; the options are those of the command line. */
  start(kind: Kind, port: number, ...options: string[]): Promise<Node> {
    const argv = serverCommand(kind, '--port', String(port), '--save', '', ...COMMON, ...options)
    return this.add(port, `${kind}-${port}-${this.nodes.length}`, argv).start()
  }

  /** Starts Holdfast with a configuration file. */
  startOn(file: string, port: number): Promise<Node> {
    return this.add(port, `on-file-${this.nodes.length}`, serverCommand('holdfast', file)).start()
  }
}

/**
 * Creates servers for each test of a file, which end with it; their output is printed when the test fails.
 */
export function serversOfEachTest(): () => Servers {
  let servers: Servers
  beforeEach(() => {
    servers = new Servers()
    onTestFailed(() => servers.show())
  })
  afterEach(() => servers.close())
  return () => servers
}

/** One field of INFO. */
export async function info(node: Node, field: string): Promise<string | undefined> {
  const text = String(await node.ask('INFO', 'everything'))
  return new RegExp(`^${field}:(.*)\r$`, 'm').exec(text)?.[1]
}

/** A field of INFO as a number. */
export async function counter(node: Node, field: string): Promise<number> {
  return Number(await info(node, field))
}

export async function follow(replica: Node, primary: Node): Promise<void> {
  await replica.ask('REPLICAOF', host, primary.port)
  await linked(replica)
}

export async function linked(replica: Node): Promise<void> {
  const status = () => info(replica, 'master_link_status')
  await until(`${replica.port} follows`, status, up => up === 'up')
}

/** Waits until all have the same offset, and the same data: something may expire between two digests. */
export async function same(primary: Node, ...replicas: Node[]): Promise<void> {
  const offsets = async () => {
    const own = await info(primary, 'master_repl_offset')
    const theirs = await Promise.all(replicas.map(replica => info(replica, 'slave_repl_offset')))
    return theirs.every(offset => offset === own)
  }
  await until('the replicas have everything', offsets, equal => equal)
  const digests = () => Promise.all([primary, ...replicas].map(node => node.ask('DEBUG', 'DIGEST')))
  await until('all have the same data', digests, all => new Set(all).size === 1)
}

/** Writes `count` keys, some with a late expiry, some long, in databases 0 and 7. */
export async function fill(node: Node, count: number): Promise<void> {
  for (let from = 0; from < count; from += 5000) {
    const pipeline = node.client.pipeline()
    pipeline.select((from / 5000) % 5 === 4 ? 7 : 0)
    for (let i = from; i < Math.min(count, from + 5000); i++) {
      if (i % 10 === 3) pipeline.set(`key:${i}`, `value ${i}`, 'PXAT', 4102444800000 + i)
      else if (i % 1000 === 7) pipeline.set(`key:${i}`, 'long '.repeat(i % 7000))
      else pipeline.set(`key:${i}`, i % 2 === 0 ? `${i}` : `value ${i}`)
    }
    pipeline.select(0)
    await pipeline.exec()
  }
}

/** Writes until stopped: many kinds of changes to existing and missing keys. */
export class Writing {
  private running: Promise<void>
  private wanted: boolean
  commands: number

  constructor(node: Node, keys: number) {
    this.wanted = true
    this.commands = 0
    this.running = this.run(node, keys)
  }

  private async run(node: Node, keys: number): Promise<void> {
    let seed = 1
    const next = (below: number) => {
      seed = (Math.imul(seed, 1103515245) + 12345) >>> 0
      return (seed >>> 8) % below
    }
    while (this.wanted) {
      const pipeline = node.client.pipeline()
      for (let i = 0; i < 200; i++) {
        const key = `key:${next(keys)}`
        const kind = next(12)
        if (kind < 4) pipeline.set(key, `new ${next(1000)}`)
        else if (kind === 4) pipeline.del(key)
        else if (kind === 5) pipeline.incr(`counter:${next(50)}`)
        else if (kind === 6) pipeline.append(key, 'more')
        else if (kind === 7) pipeline.pexpireat(key, 4102444800000)
        else if (kind === 8) pipeline.setrange(key, next(40), 'range')
        else if (kind === 9) pipeline.rename(key, `renamed:${next(500)}`).set(key, 'again')
        else if (kind === 10) pipeline.set(`${key}:${next(keys)}`, 'x'.repeat(next(300)))
        else pipeline.call('MULTI').incr('both').select(7).incr('both').select(0).call('EXEC')
      }
      this.commands += 200
      await pipeline.exec()
      await sleep(10)
      if (node.client.status === 'end') return
    }
  }

  async stop(): Promise<void> {
    this.wanted = false
    await this.running
  }
}

/** For a primary whose offset must stand still between two steps. */
export const NO_PINGS = ['--repl-ping-replica-period', '3600']
